# Records a quarantine, and ends it. These functions also run alone, as /run/quorate/end-quarantine: for an operator, for systemd
# and for Quorate's other commands.
#
#   held     the suspended processes, each as PID/START
#   members  those of them that hold the data. The others are wrappers, which might restart a JVM that does not respond.

identities() { # pids
  local each
  for each in "$@"; do echo "$each/$(start_ticks "$each")"; done | xargs
}

# Prints the pids of those that still run.
survivors() { # identities
  local each
  for each in $1; do
    ticks_of[${each%/*}]=${each#*/}
    if is_running "${each%/*}"; then echo "${each%/*}"; fi
  done
}

signal_held() { # signal
  local each
  for each in $(survivors "$held"); do kill "-$1" "$each" 2>/dev/null; done
}

has_ended() { [ -z "$(survivors "$members")" ]; }

# Without its record the guard does nothing, so it can go last.
end_quarantine() {
  delete_rules || finish 20 "failed: the firewall rules of the quarantine cannot be removed with $firewall"
  rm -f "$record_folder"/{quarantine,end-quarantine}
  signal_held CONT
  disarm_guard
}

# The signal does not wait for the lock. Only this quarantine's guard may send it: that of an earlier one may stop late.
give_up() { # the guard that asks, if one does
  [ "${1-$guard}" = "$guard" ] || exit 0
  signal_held KILL
  take_lock lock
  for _ in {1..100}; do has_ended || sleep 0.05; done
  end_quarantine
  finish 0 'killed the quarantined member'
}

end_on_request() { # kill, release or if-ended; the guard
  [ "${1-}" != release ] || take_lock lock
  has_quarantine && . "$record_folder/quarantine" || finish 0 'no member is quarantined'
  case ${1-} in
    kill) shift && give_up "$@" ;;
    release)
      end_quarantine
      if has_ended; then finish 31 'the quarantined process has ended'; fi
      finish 0 "released pid $(echo $(survivors "$members"))"
      ;;
    if-ended) if has_ended; then end_quarantine; fi ;;
    *) finish 10 "usage: bash $0 kill|release" ;;
  esac
}

write_end_script() {
  {
    declare -f finish own_folder writable_folder take_lock stat_field start_ticks is_running all_namespaces own_namespace \
      way_into in_namespace iptables_reset each_iptables_rule delete_iptables_rule delete_rules has_systemd tell_systemd \
      disarm_guard has_quarantine survivors signal_held has_ended end_quarantine give_up end_on_request
    declare -p PATH LC_ALL root record_folder
    echo 'declare -A ticks_of; umask 077; here=$(own_namespace) spaces=; end_on_request "$@"'
  } >"$record_folder/end-quarantine.new" && mv "$record_folder/end-quarantine.new" "$record_folder/end-quarantine"
}

write_quarantine() {
  local name
  own_folder "$record_folder" && write_end_script || return 1
  for name in held members namespace own_ports peer_ports firewall guard units has_watchdog; do
    printf '%s=%q\n' "$name" "${!name}" || return 1
  done >"$record_folder/quarantine.new" && mv "$record_folder/quarantine.new" "$record_folder/quarantine"
} 2>/dev/null
