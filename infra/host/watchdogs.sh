# Prints whether this host has a local watchdog, as `monit` and `WatchdogSec`: yes, no or unknown. Call it after find_member.
tell_watchdogs() {
  if is_monit_running; then echo monit=yes; else echo monit=no; fi
  echo "WatchdogSec=$(unit_watchdog)"
}

# Monit's checks are not read: its control file may hold passwords, and a check can run any program.
is_monit_running() {
  local pid
  for pid in $(grep -lsx monit /proc/[0-9]*/comm | cut -d/ -f3); do
    case $(stat_field "$pid" 3) in '' | Z) ;; *) return 0 ;; esac
  done
  return 1
}

# Both 0 and infinity mean that the watchdog is off. Newer versions of systemd also print infinity for any unit that has not
# started yet, so that value counts only while the member runs.
unit_watchdog() {
  local unit=$SSM_Service
  [ -n "$owner" ] || { echo unknown && return; }
  [ "$owner" = unit ] || unit=$(actual_unit)
  [ -n "$unit" ] || { echo no && return; }
  case $(timeout 2 systemctl show "$unit" -p WatchdogUSec 2>/dev/null | sed -n 's/^WatchdogUSec=//p') in
    0) echo no ;;
    infinity) if [ -n "$listeners" ]; then echo no; else echo unknown; fi ;;
    [1-9]*) echo yes ;;
    *) echo unknown ;;
  esac
}
