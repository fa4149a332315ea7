# For a kill or a quarantine with IfSilentAt: the host waits until that time, and acts only if the member is unresponsive locally, is not being
# dumped, and is idle. EvenIfBusy waives the last condition. In doubt the host spares the member. Process state T counts neither way.

# The member is watched for at least this long, also when the command arrives late.
watch_ms=400
longest_wait_ms=10000

spare() {
  [ -z "${log-}" ] || rm -f "$log"-*
  finish 27 "spared: $1"
}

# Every Hazelcast version rejects these bytes at once, with or without REST or TLS. Any byte or a close counts as a response.
# The probe stays open until the signal, and reports on file descriptor 7.
begin_probe() {
  local address
  address=$(ss -ltn "sport = :$SSM_Port" | awk 'NR == 2 { sub(/(%.*)?:[0-9]+$/, "", $4); gsub(/[][]/, "", $4); print $4 }')
  case $address in '' | '*' | 0.0.0.0 | ::) address=127.0.0.1 ;; esac
  exec 7< <(exec timeout 20 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "QUORATE\r\n" >&3 && echo open && read -rn 1 <&3' \
    "$address" "$SSM_Port" 2>/dev/null </dev/null)
  trap "kill $! 2>/dev/null" EXIT
  read -rt 2 <&7 || spare "cannot connect to port $SSM_Port"
  probed_at_ms=$(now_ms)
}

require_silence_until() { # ms since the epoch
  local left=$(($1 - $(now_ms))) seconds=0
  [ "$left" -le 0 ] || printf -v seconds '%d.%03d' $((left / 1000)) $((left % 1000))
  if [ "$seconds" != 0 ]; then read -rt "$seconds" <&7; fi
  if read -rt 0 <&7; then spare 'it answers on its own host, or has ended'; fi
}

# Sets `cpu`: the clock ticks that the member's processes have used.
read_cpu() {
  local each line
  cpu=0
  for each in $pids; do
    line=
    { IFS= read -r -d '' line <"/proc/$each/stat"; } 2>/dev/null
    [ -n "$line" ] || spare "pid $each has ended"
    set -- ${line##*)}
    cpu=$((cpu + ${12} + ${13}))
  done
}

# A collection, a heap dump and a safepoint stall each keep a thread running, or waiting for the disk. So does a host that is overloaded.
require_idle_threads() {
  local each
  for each in $pids; do
    if grep -qsE '\) [RD] [0-9]+ ' "/proc/$each/task/"*/stat; then spare "a thread of pid $each is busy"; fi
  done
}

# gcore and jhsdb suspend the process while they dump it. A heap dump is a file that the JVM itself writes, under any name.
require_no_dump() {
  local each file
  for each in $pids; do
    if grep -qsE '^(TracerPid|CoreDumping):[[:space:]]+[1-9]' "/proc/$each/status"; then spare "pid $each is being dumped or traced"; fi
    for file in $(find "/proc/$each/fd" -type l -perm -200 ! -perm -400 -lname '/*' 2>/dev/null); do
      [ -f "$file" ] || continue
      case "$(readlink "$file") $(head -c 12 "$file" 2>/dev/null | tr -d '\0')" in
        *.hprof* | *' JAVA PROFILE') spare "pid $each is writing a heap dump" ;;
      esac
    done
  done
}

# A collector that was entered later than it was left is running.
require_no_collection() {
  local each limit=1
  case $(for each in $pids; do jvm_counters "$each" '^sun[.]gc[.]collector[.][0-9][.]last(Entry|Exit)Time$'; done 2>/dev/null | awk '
    { split($1, name, "."); lead[name[4]] += name[5] == "lastEntryTime" ? $2 : -$2 }
    END { for (each in lead) if (lead[each] > 0) running = 1; if (NR) print running ? "running" : "idle" }') in
    idle) ;;
    running) spare 'a garbage collection is running' ;;
    *) spare 'the JVM publishes no counters, so a garbage collection cannot be ruled out' ;;
  esac
}

# Prints for how many ms a request to one of the member's ports has been left unread; 0 if the kernel shows none.
unread_for_ms() {
  local inside=() ports
  set -- $listeners $pids
  [ "/proc/$1/ns/net" -ef /proc/self/ns/net ] || inside=(nsenter -t "$1" -n)
  ports=$(${inside[@]+"${inside[@]}"} ss -ltnp 2>/dev/null | awk -v own="pid=($(echo "$@" | tr ' ' '|'))," '
    $0 ~ own { sub(/.*:/, "", $4); printf " %s", $4 }')
  ${inside[@]+"${inside[@]}"} ss -tni 2>/dev/null | awk -v ports="$ports " '
    /^[A-Z]/ { sub(/.*:/, "", $4); is_unread = $2 > 0 && index(ports, " " $4 " ") }
    is_unread && match($0, /lastrcv:[0-9]+/) { age = substr($0, RSTART + 8, RLENGTH - 8) + 0; if (age > oldest) oldest = age }
    END { printf "%d\n", oldest }'
}

# Sets `at_ms`: IfSilentAt on this host's clock, which may be wrong. It is always safe to wait for all the time that was left at
# SentAt. The host deducts SSM's delivery from that only as far as both its clock and the age of an unread request show it.
find_deadline() { # when the command arrived
  local latest_ms by_unread_ms
  at_ms=$((10#$SSM_IfSilentAt))
  [ "$((10#$SSM_SentAt))" -gt 0 ] || return 0
  latest_ms=$(($1 + at_ms - 10#$SSM_SentAt))
  by_unread_ms=$((at_ms - 10#$SSM_StartedBefore - $(unread_for_ms) + $(now_ms)))
  [ "$at_ms" -ge "$by_unread_ms" ] || at_ms=$by_unread_ms
  [ "$at_ms" -le "$latest_ms" ] || at_ms=$latest_ms
}

require_idle_until() { # ms since the epoch
  require_no_collection
  require_idle_threads
  require_silence_until "$1"
  require_idle_threads
  read_cpu
  # Two ticks are 20 ms, which the timers of an idle JVM may use.
  [ "$((cpu - cpu_before))" -le 2 ] || spare 'it is using the processor'
}

# Returns at IfSilentAt, with the lock taken. Everything slow comes before the last wait, so that the signal follows at once.
witness() {
  local arrived_ms at_ms cpu_before capture_ms probed_port
  arrived_ms=$(now_ms)
  check_fence "$SSM_InstanceId"
  require_sight
  recall_port
  begin_probe
  probed_port=$SSM_Port
  find_member
  [ -n "$listeners" ] && [ -z "$unseen" ] && [ "$SSM_Port" = "$probed_port" ] || spare 'it has ended, or its process cannot be told'
  find_deadline "$arrived_ms"
  [ "$((at_ms - arrived_ms))" -le "$longest_wait_ms" ] || finish 10 'refused: IfSilentAt is too far ahead'
  read_cpu
  cpu_before=$cpu
  refuse_newer_processes
  [ -n "$told" ] || spare 'it has ended'
  [ "$(owner state)" = running ] || spare "$(owner name) is being stopped, or its state cannot be told"
  require_silence_until 0
  # The evidence must not delay the kill by more than its default time.
  capture_ms=$((at_ms - watch_ms - $(now_ms)))
  [ "$capture_ms" -ge 500 ] || capture_ms=500
  [ "$((10#$SSM_CaptureMs))" -le "$capture_ms" ] || SSM_CaptureMs=$capture_ms
  # A thread dump would make the JVM busy, so evidence is read only from outside while that matters.
  if [ "$SSM_EvenIfBusy" = yes ]; then capture_within; else is_passive=yes capture_within; fi
  [ "$at_ms" -ge "$((probed_at_ms + watch_ms))" ] || at_ms=$((probed_at_ms + watch_ms))
  require_silence_until "$((at_ms - watch_ms))"
  take_lock lock
  check_fence "$SSM_InstanceId"
  require_no_dump
  if [ "$SSM_EvenIfBusy" = yes ]; then require_silence_until "$at_ms"; else require_idle_until "$at_ms"; fi
  refuse_late
  require_silence_until 0
  remember_fence "$SSM_InstanceId"
}
