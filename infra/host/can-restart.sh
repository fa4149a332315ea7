# Whether the member's owner could start it again after a kill.
can_restart() {
  case $owner in
    unit) [ "$(unit_property RefuseManualStart)" != yes ] ;;
    container) [ "$(inspect '[.HostConfig.AutoRemove]' "$container")" = false ] ;;
    *) return 1 ;;
  esac
}
