# Reads a JVM's performance counters from the file that `jstat` uses, so the JVM need not respond. An entry is a 20-byte header
# (the entry's length first, the value's offset in the last four), the name and the value.

counters_of() { # pid
  # In a container the process has another pid, which is listed last.
  inside=$(sed -n 's/^NSpid:.*[[:space:]]//p' "/proc/$1/status" 2>/dev/null)
  [ -n "$inside" ] || inside=$1
  for file in "/proc/$1/root/tmp/hsperfdata_"*"/$inside"; do
    if [ -f "$file" ]; then echo "$file"; return; fi
  done
  return 1
}

value_at() { # file, name; sets `at`
  # A JVM's file has 2 MiB at most. The read is bounded by size, because the timeout of uutils adds 0.1 s to each of many calls.
  at=$(head -c 2097152 "$1" 2>/dev/null | grep -abom 1 "$2" | head -n 1)
  at=$((${at%%:*} - 20)) 2>/dev/null && [ "$at" -gt 0 ] || return 1
  at=$((at + $(od -An -v -tu4 -j "$((at + 16))" -N 4 "$1")))
}

number_in() { value_at "$1" "$2" && od -An -v -tu8 -j "$at" -N 8 "$1" | tr -d ' '; }
text_in() { value_at "$1" "$2" && tail -c "+$((at + 1))" "$1" | head -c 8000 | tr '\0' '\n' | head -n 1; }

# Full collections: their count, and their duration in JVM clock ticks.
full_collections() {
  collections=$(number_in "$1" sun.gc.collector.1.invocations) && took=$(number_in "$1" sun.gc.collector.1.time)
}

# At least two full collections, taking over half of the time.
collects_only() { # half seconds
  full_collections "$file" && [ "$((collections - before))" -ge 2 ] && [ "$((4 * (took - took_before)))" -gt "$(($1 * frequency))" ]
}

# Whether the JVM is out of memory: full collections run back to back, yet free no room for classes (Metaspace, PermGen) or
# objects. A single long collection is only a pause.
is_out_of_memory() { # pid
  file=$(counters_of "$1") && full_collections "$file" || return 1
  before=$collections took_before=$took frequency=$(number_in "$file" sun.os.hrt.frequency)
  # Other members are waiting, so a clear result after half a second is enough.
  sleep 0.5
  collects_only 1 || { sleep 0.5 && collects_only 2; } || return 1
  case "$(text_in "$file" sun.gc.cause) $(text_in "$file" sun.gc.lastCause)" in
    # Loading many classes also causes full collections, each before the class space grows.
    *Metadata* | *Permanent*) if have_classes_all; then return 0; fi ;;
  esac
  used=$(number_in "$file" sun.gc.generation.1.space.0.used) || return 1
  [ "$((10 * used))" -gt "$((9 * $(number_in "$file" sun.gc.generation.1.space.0.maxCapacity)))" ]
}

# Whether the JVM has reached its memory limit for classes.
have_classes_all() {
  if taken=$(number_in "$file" sun.gc.metaspace.capacity); then
    most=$(bytes_of "$(metaspace_limit)")
  else
    taken=$(number_in "$file" sun.gc.generation.2.space.0.capacity) && most=$(number_in "$file" sun.gc.generation.2.space.0.maxCapacity)
  fi
  [ -n "$most" ] && [ "$((10 * taken))" -gt "$((9 * most))" ]
}

# The limit in the JVM's arguments; empty if none.
metaspace_limit() { text_in "$file" java.rt.vmArgs | tr ' ' '\n' | sed -nE 's/^-XX:MaxMetaspaceSize=//p' | tail -n 1; }

# Prints memory usage in 1/10,000 of the limit: ` classes=6123 heap=7100 collections=12 since=40`. Partial collections also update
# the heap counters, so they show live data only just after a full one: hence the count of full collections, and the seconds since
# the last. `g1=1` marks G1, whose old generation shows a leak at any time.
memory_of() { # pid
  file=$(counters_of "$1") || return 0
  classes_come_and_go || tell_classes
  tell_share heap "$(number_in "$file" sun.gc.generation.1.space.0.used)" "$(number_in "$file" sun.gc.generation.1.space.0.maxCapacity)"
  # G1 collects the old generation concurrently, and counts that separately.
  beside=$(number_in "$file" sun.gc.collector.2.invocations) || beside=0
  full_collections "$file" || return 0
  if [ "$beside" = 0 ]; then last=1; else last=2; fi
  if [ "$(text_in "$file" sun.gc.policy.name)" = GarbageFirst ]; then printf ' g1=1'; fi
  frequency=$(number_in "$file" sun.os.hrt.frequency) && ended=$(number_in "$file" "sun.gc.collector.$last.lastExitTime") &&
    uptime=$(jvm_uptime_ms) || return 0
  since_ms=$((uptime - ended / (frequency / 1000)))
  printf ' collections=%s since=%s' "$((collections + beside))" "$((since_ms > 0 ? since_ms / 1000 : 0))"
}

# Java 25 no longer publishes its clock. The age of the process is no substitute, because a wrapper script may have run in it first.
jvm_uptime_ms() {
  if ticks=$(number_in "$file" sun.os.hrt.ticks); then
    echo "$((ticks / (frequency / 1000)))"
  else
    began_ms=$(number_in "$file" sun.rt.createVmBeginTime) && echo "$(($(now_ms) - began_ms))"
  fi
}

# Short-lived classes fill their space to the limit before a collection, so its usage does not indicate a leak.
classes_come_and_go() {
  loaded=$(number_in "$file" java.cls.loadedClasses) && unloaded=$(number_in "$file" java.cls.unloadedClasses) && [ "$((20 * unloaded))" -gt "$loaded" ]
}

tell_classes() {
  if used=$(number_in "$file" sun.gc.metaspace.used); then
    limit=$(metaspace_limit)
    if [ -z "$limit" ]; then printf ' classes=free'; else tell_share classes "$used" "$(bytes_of "$limit")"; fi
  else
    # PermGen, before Java 8.
    tell_share classes "$(number_in "$file" sun.gc.generation.2.space.0.used)" "$(number_in "$file" sun.gc.generation.2.space.0.maxCapacity)"
  fi
}

tell_share() { # name, used, limit
  if is_number "$2" && is_number "$3" && [ "$3" -gt 0 ]; then printf ' %s=%s' "$1" "$((10000 * $2 / $3))"; fi
}

# Parses a JVM size such as `64m`.
bytes_of() {
  case $1 in
    *[kK]) factor=1024 ;; *[mM]) factor=1048576 ;; *[gG]) factor=1073741824 ;; *) factor=1 ;;
  esac
  number=$(echo "$1" | tr -d 'kKmMgG')
  if is_number "$number"; then echo "$((number * factor))"; fi
}
