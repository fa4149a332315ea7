# Keeps systemd from resuming or ending a quarantined member. Without systemd, nothing here is needed.
#
#   guard         the name of a transient unit without a process, whose stop kills the member
#   units         the units whose stop would send the member SIGCONT
#   has_watchdog  yes if the member's unit has WatchdogSec, and systemd's watchdogs were on

has_systemd() { [ -d "$root/run/systemd/system" ]; }

tell_systemd() { timeout 2 systemctl "$@" 2>/dev/null 9>&-; }

# A container has a scope of its own, and a process that a script has started is in that script's unit.
find_units() { # pids
  local each
  units=$({
    [ "$owner" != unit ] || unit_property Id
    for each in $1; do grep -E '^0::|name=systemd:' "/proc/$each/cgroup" | tr / '\n' | grep -m 1 -E '\.(service|scope)$'; done
  } 2>/dev/null | sort -u | xargs -d '\n')
  has_watchdog=no
  if [ "$(unit_watchdog)" = yes ] && [ "$(tell_systemd service-watchdogs)" = yes ]; then has_watchdog=yes; fi
}

# systemd stops the guard before those units, also at a restart or a shutdown. Unlike a drop-in, this needs no daemon-reload, and
# covers containers and scripts too. A running unit keeps its WatchdogSec even after a reload, so the host's watchdogs are turned off.
arm_guard() {
  has_systemd || return 0
  [ "$has_watchdog" = no ] || tell_systemd service-watchdogs no
  tell_systemd is-active --quiet "$guard" && return 0
  local each order=()
  for each in $units; do order+=(-p "PartOf=$each" -p "After=$each"); done
  timeout 3 systemd-run --quiet --no-block --unit "$guard" -p RemainAfterExit=yes ${order[@]+"${order[@]}"} \
    -p "ExecStop=-/bin/bash $record_folder/end-quarantine kill $guard" /bin/true >/dev/null 2>&1 9>&-
}

disarm_guard() {
  has_systemd || return 0
  [ "$has_watchdog" = no ] || tell_systemd service-watchdogs yes
  tell_systemd stop --no-block "$guard"
  return 0
}
