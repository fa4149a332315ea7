# What a JVM counts of its own work. It writes that into a file, which `jstat` reads too: no answer of the JVM is needed. An entry is 20 bytes
# (its own length first, in the last four where its value begins), then its name, then the value.

counters_of() { # pid
  # In a container the process has another number, which comes last.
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

# Full collections: how many, and for how long in the units of the JVM's clock.
full_collections() {
  collections=$(number_in "$1" sun.gc.collector.1.invocations) && took=$(number_in "$1" sun.gc.collector.1.time)
}

# At least two, and for more than half of the time.
collects_only() { # half seconds
  full_collections "$file" && [ "$((collections - before))" -ge 2 ] && [ "$((4 * (took - took_before)))" -gt "$(($1 * frequency))" ]
}

# Whether the JVM has no memory left: one full collection follows the other, and yet classes find no room (Metaspace, PermGen), or objects do
# not. A single long collection is a pause, which passes.
is_out_of_memory() { # pid
  file=$(counters_of "$1") && full_collections "$file" || return 1
  before=$collections took_before=$took frequency=$(number_in "$file" sun.os.hrt.frequency)
  # The others wait meanwhile, so half a second is enough where it is clear by then.
  sleep 0.5
  collects_only 1 || { sleep 0.5 && collects_only 2; } || return 1
  case "$(text_in "$file" sun.gc.cause) $(text_in "$file" sun.gc.lastCause)" in
    # Also to load many classes takes such collections, each before the JVM takes more memory for them.
    *Metadata* | *Permanent*) if have_classes_all; then return 0; fi ;;
  esac
  used=$(number_in "$file" sun.gc.generation.1.space.0.used) || return 1
  [ "$((10 * used))" -gt "$((9 * $(number_in "$file" sun.gc.generation.1.space.0.maxCapacity)))" ]
}

# Whether the JVM has taken all the memory that classes may have.
have_classes_all() {
  if taken=$(number_in "$file" sun.gc.metaspace.capacity); then
    most=$(bytes_of "$(metaspace_limit)")
  else
    taken=$(number_in "$file" sun.gc.generation.2.space.0.capacity) && most=$(number_in "$file" sun.gc.generation.2.space.0.maxCapacity)
  fi
  [ -n "$most" ] && [ "$((10 * taken))" -gt "$((9 * most))" ]
}

# As the JVM was told it; nothing: there is none.
metaspace_limit() { text_in "$file" java.rt.vmArgs | tr ' ' '\n' | sed -nE 's/^-XX:MaxMetaspaceSize=//p' | tail -n 1; }

# How full its memory is, in parts of 10,000 of what it may have: ` classes=6123 heap=7100 collections=12 since=40`. The heap's counters are
# written after each collection of a part of it, so they tell what is kept only just after a full one: beside stands how many there were, and how
# many seconds ago the last one ended. `g1=1` says that the collector is G1, whose old generation tells of a leak at any time.
memory_of() { # pid
  file=$(counters_of "$1") || return 0
  classes_come_and_go || tell_classes
  tell_share heap "$(number_in "$file" sun.gc.generation.1.space.0.used)" "$(number_in "$file" sun.gc.generation.1.space.0.maxCapacity)"
  # G1 collects the old generation beside the application, and counts that apart.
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

# Those fill their memory up to its limit before a collection takes them, so that it tells nothing of what is kept.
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

# As the JVM reads sizes: `64m`.
bytes_of() {
  case $1 in
    *[kK]) factor=1024 ;; *[mM]) factor=1048576 ;; *[gG]) factor=1073741824 ;; *) factor=1 ;;
  esac
  number=$(echo "$1" | tr -d 'kKmMgG')
  if is_number "$number"; then echo "$((number * factor))"; fi
}
