#!/bin/bash
# Checks shared by all host commands. A command may be late, duplicated, meant for a terminated instance, or older than one
# already executed. AWS checks none of that, so the host does. The action itself is in a separate script.
#
# A command reports its result in its last line and its exit code. Shared exit codes:
#
#   0 done, or nothing to do   10 bad parameter   11 too late   12 wrong instance   13 stale fencing token
#   15 cannot store the token   16 another run is busy
#
# The Serverless Framework reads dollar-brace-word-colon as its own variable: do not use it here or below.
set -u
PATH=$PATH:/usr/sbin:/sbin:/usr/local/bin:/snap/bin
export LC_ALL=C
# These files hold evidence, and commands that root executes: no other user may read or change them.
umask 077

# The root of the host's files; only tests set it.
root=${QUORATE_ROOT-}

finish() { # exit code, last line
  echo "$2"
  exit "$1"
}

is_number() { case $1 in '' | *[!0-9]*) return 1 ;; *) [ "${#1}" -le 15 ] ;; esac; }

# Seconds and nanoseconds are read separately, because only GNU date takes a width for %N. uutils 0.8 (Ubuntu 26.04) ignores the
# width, and BusyBox may not support %N at all.
now_ms() {
  set -- $(date '+%s %N') 0
  [ $# -gt 1 ] || return 1
  is_number "$2" || set -- "$1" 0
  echo $(($1 * 1000 + 10#$2 / 1000000))
}

# Repeats the document's patterns, because an agent may be old and a document may be edited.
require_numbers() { # names of parameters
  for name in "$@"; do
    variable=SSM_$name
    is_number "${!variable}" || finish 10 "refused: $name is not a number"
  done
}

require_unit() {
  case $SSM_Service in
    '' | -* | *[!A-Za-z0-9:_.@-]*) finish 10 'refused: Service is not a unit name' ;;
  esac
}

refuse_late() {
  late_ms=$(($(now_ms) - 10#$SSM_NotAfter))
  if [ "$late_ms" -gt 0 ]; then finish 11 "refused: late by $(((late_ms + 999) / 1000)) s"; fi
}

own_id() {
  own=${AWS_SSM_INSTANCE_ID-}
  if [ -z "$own" ]; then
    own=$(cat "$root/var/lib/cloud/data/instance-id" 2>/dev/null) || own=unknown
  fi
  echo "$own"
}

refuse_other_host() {
  own=$(own_id)
  [ "$own" = "$SSM_InstanceId" ] || finish 12 "refused: this host is $own, not $SSM_InstanceId"
}

# Every network namespace of this host: its inode, and the oldest process in it.
all_namespaces() {
  stat -Lc '%i %n' /proc/[0-9]*/ns/net 2>/dev/null | sed 's|/proc/||; s|/ns/net||' |
    sort -n -k1,1 -k2,2 | awk '!seen[$1]++'
}

# The first writable folder: a full or read-only disk must not block a kill. It must be private to root, or other users could hold
# our locks, or leave links there that root would follow.
writable_folder() {
  for folder in "$@"; do
    # A unique name, so that concurrent runs cannot push each other to different folders and locks.
    probe=$folder/.probe.$BASHPID
    own_folder "$folder" 2>/dev/null || continue
    # The probe has content, because a full disk still takes empty files.
    (echo >"$probe") 2>/dev/null
    written=$?
    rm -f "$probe" 2>/dev/null
    if [ "$written" = 0 ]; then
      echo "$folder"
      return 0
    fi
  done
  return 1
}

own_folder() {
  if [ -L "$1" ]; then return 1; fi
  if [ -d "$1" ]; then [ -O "$1" ] && chmod 700 "$1"; else mkdir -p "$1"; fi
}

take_lock() { # its name
  lock_folder=$(writable_folder "$root/run/quorate" "$root/var/lib/quorate") ||
    finish 15 'refused: cannot remember the fence number, no folder is writable'
  exec 9>"$lock_folder/$1"
  flock -w 5 9 || finish 16 'refused: another run is busy on this host'
}

# All commands about one victim carry the fencing token of its eviction, on any host; tokens of different victims are unrelated.
# An equal token is a duplicate delivery, or the next step.
refuse_older_fence() { # victim
  check_fence "$1"
  remember_fence "$1"
}

check_fence() { # victim
  fence=$((10#$SSM_Fence))
  for folder in "$root/var/lib/quorate" "$root/run/quorate"; do
    known=$(cat "$folder/fence-$1" 2>/dev/null) || continue
    is_number "$known" || continue
    if [ "$fence" -lt "$((10#$known))" ]; then finish 13 "refused: fence $fence is older than $known"; fi
  done
}

remember_fence() { # victim
  fence_folder=$(writable_folder "$root/var/lib/quorate" "$root/run/quorate") &&
    echo "$fence" >"$fence_folder/fence-$1.new" && mv "$fence_folder/fence-$1.new" "$fence_folder/fence-$1" ||
    finish 15 'refused: cannot remember the fence number'
}
