# Prints whether a boot starts the member's unit: enabled, disabled, static or unknown.
# A unit that is not enabled itself may be pulled in by another one. A static unit cannot be enabled as it is.
boot_setting() {
  local setting
  setting=$(timeout 2 systemctl is-enabled "$SSM_Service" 2>/dev/null)
  case $setting in
    enabled | generated | alias) echo enabled ;;
    enabled-runtime | linked* | transient) echo disabled ;;
    disabled | static | indirect)
      if timeout 2 systemctl show "$SSM_Service" -p WantedBy,RequiredBy,TriggeredBy 2>/dev/null | grep -q 'By=.'; then
        echo enabled
      elif [ "$setting" = static ]; then
        echo static
      else
        echo disabled
      fi
      ;;
    *) echo unknown ;;
  esac
}
