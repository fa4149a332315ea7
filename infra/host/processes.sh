# What the kernel reports about processes: which ones listen, when they started, and how they are related.

require_sight() {
  command -v ss >/dev/null || finish 22 'failed: this host has no ss (iproute2) to see which process listens'
}

# The processes that hold a listening socket on the port. `ss -p` prints names that processes choose, which may look like
# `pid=638`. So sockets are listed without names, and the kernel is asked which process holds them.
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
  # Reads the whole file: a name may contain newlines.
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

# The pid may have been reused, and a zombie process holds no resources.
is_running() { # pid
  [ -n "${ticks_of[$1]-}" ] && [ "$(start_ticks "$1")" = "${ticks_of[$1]}" ] && [ "$(stat_field "$1" 3)" != Z ]
}

descends_from() { # pid, ancestor
  local at=$1
  while is_number "$at" && [ "$at" -gt 1 ]; do
    [ "$at" != "$2" ] || return 0
    at=$(stat_field "$at" 4)
  done
  return 1
}

children_of() { cat "/proc/$1/task/$1/children" 2>/dev/null; }

program_of() { # pid
  local path
  path=$(readlink "/proc/$1/exe") || return 1
  path=${path##*/}
  echo "${path% (deleted)}"
}

# The name is tried first, because reading the memory map of a process that thrashes can block.
is_jvm() { [ "$(program_of "$1")" = java ] || timeout -s KILL 1 grep -qs libjvm "/proc/$1/maps"; }

has_jvm() { # pids
  local each
  for each in "$@"; do
    if is_jvm "$each"; then return 0; fi
  done
  return 1
}

# SIGTERM is signal 15, which is bit 14 of the mask.
catches_sigterm() { grep -qs '^SigCgt:.*[4-7c-f]...$' "/proc/$1/status"; }

kill_pids() {
  local each
  for each in $pids; do
    if is_running "$each"; then kill -KILL "$each" 2>/dev/null; fi
  done
  return 0
}
