# The member's processes: those of its unit, and those that listen on its port.

require_sight() {
  command -v ss >/dev/null || finish 22 'failed: this host has no ss (iproute2) to see which process listens'
}

# Sets `main`, `listeners` and, of both, `pids`. Usually main process and listener are one and the same; two if a wrapper
# script started the JVM; the port alone where the unit is unknown or there is no systemd.
find_processes() {
  main=$(main_process)
  listeners=$(listening_pids "$SSM_Port") ||
    finish 22 "failed: something listens on port $SSM_Port and its process cannot be seen"
  pids=$(printf '%s\n' $main $listeners | sort -un)
}

# Older versions of systemd let a service name any process its main one (sd_notify): it counts if it is in the unit's
# control group. Of that, the last part is compared: systemctl may escape the slices before it.
main_process() {
  # On a host that is short of memory systemd may not answer, and systemctl would wait 25 s for it: longer than an order is valid.
  unit=$(timeout 3 systemctl show -p MainPID -p ControlGroup "$SSM_Service" 2>/dev/null) || return 0
  main_pid=${unit##*MainPID=}
  main_pid=${main_pid%%$'\n'*}
  is_number "$main_pid" && [ "$main_pid" -gt 1 ] || return 0
  case $unit in *ControlGroup=/?*) ;; *) echo "$main_pid"; return 0 ;; esac
  group=${unit##*ControlGroup=}
  group=${group%%$'\n'*}
  while read -r line; do
    case $line/ in */"${group##*/}"/*) echo "$main_pid"; return 0 ;; esac
  done 2>/dev/null <"/proc/$main_pid/cgroup"
}

# The processes that hold a socket that listens on the port. `ss -p` prints the names that processes gave themselves, and a name may
# read like `pid=638`: so sockets are taken from a list without names, and a process counts if the kernel says that it
# holds one of them.
listening_pids() { # port, command that leads to another network namespace
  port=$1 holders=
  shift
  sockets=$("$@" ss -ltne "sport = :$port" 2>/dev/null |
    sed -n '/^LISTEN/ { s/ sk:.*//; s/.* ino:\([0-9]*\).*/socket:[\1]/; p }')
  [ -n "$sockets" ] || return 0
  for held in $("$@" ss -ltnp "sport = :$port" 2>/dev/null | grep -o 'pid=[0-9]*,fd=[0-9]*'); do
    pid=${held%,*}
    pid=${pid#pid=}
    link=$(readlink "/proc/$pid/fd/${held##*=}") || continue
    case $sockets in *"$link"*) holders="$holders $pid" ;; esac
  done
  [ -n "$holders" ] && printf '%s\n' $holders | sort -un
}

# Clock ticks from boot to the start of a process, and its state: what follows the last ")" in its stat.
stat_field() { # pid, number of the field (see proc(5))
  line=
  # All of it: a name may contain line breaks.
  { IFS= read -r -d '' line <"/proc/$1/stat"; } 2>/dev/null
  [ -n "$line" ] || return 1
  set -- "$2" ${line##*)}
  shift "$(($1 - 2))"
  echo "$1"
}

start_ticks() { stat_field "$1" 22; }

# In the resolution of a clock tick (10 ms); the boot time in /proc/stat is in whole seconds and moves when the clock is set.
age_ms() { # pid
  ticks=$(start_ticks "$1") || return 1
  hz=$(getconf CLK_TCK 2>/dev/null) || hz=100
  read -r up _ </proc/uptime
  echo $((10#${up/./} * 10 - ticks * 1000 / hz))
}

# The user or group of a process; nothing while it has more than one, as a set-uid program has.
id_of() { # pid, Uid or Gid
  while read -r field real effective saved files; do
    [ "$field" = "$2:" ] || continue
    if [ "$effective $saved $files" = "$real $real $real" ]; then echo "$real"; fi
    return
  done 2>/dev/null <"/proc/$1/status"
}

declare -A ticks_of

# The number may have gone to another process; a zombie in the kernel's sense holds nothing any more.
is_running() { # pid
  [ -n "${ticks_of[$1]-}" ] && [ "$(start_ticks "$1")" = "${ticks_of[$1]}" ] && [ "$(stat_field "$1" 3)" != Z ]
}

# A stop job keeps systemd from starting the service again, wherever the unit file lies; a mask in /run would be
# shadowed by a unit file in /etc (systemd.unit(5)). It may take 90 s with a hung JVM, so this script does not wait for it.
ask_to_stop() { timeout 2 systemctl stop --no-block "$SSM_Service" >/dev/null 2>&1 9>&-; }

# Whatever else might start it: a timer, a dependency, a person. The instance is about to be replaced.
keep_down() { timeout 3 systemctl mask --runtime "$SSM_Service" >/dev/null 2>&1 9>&-; }
