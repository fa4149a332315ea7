# The evidence summary that a kill or a stop prints, so that it outlives the instance. src/incidents/recording/evidence.ts reads it.
#
# Only numbers, JVM keywords and stack frames are printed. Thread names, lock owners, arguments and properties can hold secrets or
# session keys, and never leave the host.

# The counters file can be read without the JVM's help. The header gives the offset of the first entry at byte 24. An entry holds
# its length, the offset of its name, and at byte 16 the offset of its value. Both supported architectures are little-endian.
jvm_counters() { # pid, a pattern for other counters than those of the evidence
  file=$(counters_of "$1") || return 0
  timeout -s KILL "$limit" od -An -v -tu1 -w1024 -N 131072 "$file" | awk -v only="${2-}" '
    function number(at, size,    value) { value = 0; while (size-- > 0) value = value * 256 + bytes[at + size]; return value }
    function text(at,    value) { value = ""; while (bytes[at] > 0) value = value sprintf("%c", bytes[at++] + 0); return value }
    { for (field = 1; field <= NF; field++) bytes[count++] = $field + 0 }
    END {
      for (at = number(24, 4); at < count && number(at, 4) > 0; at += number(at, 4)) {
        name = text(at + number(at + 4, 4))
        data = at + number(at + 16, 4)
        if (only != "") {
          if (name ~ only) printf "%s %.0f\n", name, number(data, 8)
        } else if (name ~ /^(sun\.gc\.(metaspace\.(used|capacity)|collector\.[01]\.(invocations|time)|generation\.[12]\.space\.0\.(used|maxCapacity))|sun\.os\.hrt\.(frequency|ticks)|java\.cls\.loadedClasses)$/) {
          printf "%s %.0f\n", name, number(data, 8)
        } else if (name == "sun.gc.lastCause" && text(data) ~ /^[A-Za-z0-9 ._()]+$/) {
          print name, substr(text(data), 1, 60)
        } else if (name == "java.rt.vmArgs") {
          for (word = split(text(data), words, " "); word > 0; word--) {
            if (words[word] !~ /^-XX:MaxMetaspaceSize=[0-9]+[kKmMgG]?$/) continue
            size = tolower(substr(words[word], 22))
            printf "MaxMetaspaceSize %.0f\n", (size + 0) * 1024 ^ index("kmg", substr(size, length(size)))
            break
          }
        }
      }
    }'
}

# Reads a thread dump, and prints the stacks of the partition threads, identical ones once. Hazelcast 2.x has one service thread instead.
partition_stacks() {
  head -c 16777216 | awk '
    function end_thread() {
      if (frames != "" && !(threads[state frames]++)) order[++stacks] = state frames
      frames = ""; depth = 0; is_wanted = 0
    }
    /^Full thread dump/ && dumps++ { exit }
    /^Found one Java-level deadlock/ { deadlocks++ }
    /^"/ || /^$/ { end_thread() }
    /^"hz\.[^"]*(partition-operation\.thread-[0-9]+|\.operation\.thread-[0-9]+|ServiceThread)" .*tid=/ { is_wanted = 1; state = "UNKNOWN" }
    is_wanted && $1 == "java.lang.Thread.State:" && $2 ~ /^[A-Z_]+$/ { state = $2 }
    is_wanted && /^\tat [A-Za-z0-9_.$<>\/]+\([A-Za-z0-9_.$:@\/ +-]+\)$/ && depth++ < 20 {
      frame = substr($0, 2)
      sub(/\(.*\//, "(", frame)
      frames = frames "\n" substr(frame, 1, 200)
    }
    END {
      end_thread()
      if (dumps) print "deadlocks", deadlocks + 0
      # The most common stacks come first. Five of them take at most 20,200 characters of the 24,000 that SSM returns.
      for (printed = 0; printed < 5 && printed < stacks; printed++) {
        most = order[1]
        for (stack = 2; stack <= stacks; stack++) if (threads[order[stack]] > threads[most]) most = order[stack]
        print "stack", threads[most], most
        threads[most] = 0
      }
    }'
}

# On SIGQUIT a JVM writes a thread dump to its own output within milliseconds. jcmd is a second JVM, and on a busy host it does not
# start within the capture time (measured).
request_thread_dump() { # pid
  # A JVM that was started with -Xrs does not catch the signal (bit 3 of the mask), and would dump core.
  grep -q '^SigCgt:.*[4-7c-f]$' "/proc/$1/status" || return 0
  if [ -f "/proc/$1/fd/1" ]; then
    : >"$log-$1-stacks.new"
    # The size is read before the signal. In the background it could be read after the dump, which would then be missed.
    output_size=$(stat -Lc %s "/proc/$1/fd/1")
    (follow_output "$1" "$output_size" &) 8<"/proc/$1/fd/1"
  else
    : >"$log-$1-journal"
  fi
  kill -QUIT "$1"
}

# Reads what the process adds to its log file until it dies; the kill does not wait for this. The file is read through descriptor 8,
# because its path may exist only in the mount namespace of the process.
follow_output() { # pid, size of the file
  timeout -s KILL 15 tail -c "+$(($2 + 1))" -f -s 0.02 --pid "$1" <&8 | partition_stacks >"$log-$1-stacks.new"
  mv "$log-$1-stacks.new" "$log-$1-stacks.txt"
}

# Uses the jcmd dump if complete, or else the one in the log file, the journal or the container's log.
captured_stacks() { # prefix of the files of the process
  if grep -q '^JNI global ref' "$1-threads.txt"; then
    partition_stacks <"$1-threads.txt"
  elif [ -e "$1-journal" ]; then
    owner output "$(stat -c %Y "$1-journal")" | partition_stacks
  else
    deadline_ms=$(($(now_ms) + 1000))
    while [ -e "$1-stacks.new" ] && [ "$(now_ms)" -lt "$deadline_ms" ]; do sleep 0.02; done
    cat "$1-stacks.txt"
  fi
}

# Runs after the kill or stop, on what was captured before it. Of a wrapper script and its JVM, the one that listened is summarised.
summarise_evidence() {
  [ -n "$log" ] || return 0
  set -- $listeners $pids
  files=$log-$1
  echo '--- evidence ---'
  sed -nE 's/^State:[[:space:]]+([A-Za-z]) .*/process.state \1/p
    s/^(VmRSS|VmSwap|Threads):[[:space:]]+([0-9]+).*/process.\1 \2/p' "$files-process.txt"
  head -n 40 "$files-counters.txt"
  captured_stacks "$files"
}
