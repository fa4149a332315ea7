# Writes the evidence files before a kill, a quarantine or a stop, within CaptureMs. evidence.sh summarises them afterwards.

# The JVM's sizing options. The rest of a command line may hold secrets; only the names of properties are kept.
options_of() { # pid
  sed -znE '
    s/^(-D[A-Za-z0-9_.-]+)(=.*)?$/\1=.../p
    /^-(X(ms|mx|mn|ss)[0-9]+[kKmMgG]?|XX:[+-]?[A-Za-z0-9]+(=[0-9.]+[kKmMgGtT]?)?)$/p' "/proc/$1/cmdline" | tr '\0' '\n'
}

# The process's user may control the tool next to its binary, so the tool runs as that user, without the agent's environment. It
# runs outside the unit's limits, so it must not gain privileges from sudo or another set-uid program. Nothing in a container's
# folder is run.
capture_jvm() { # pid
  request_thread_dump "$1"
  jcmd= uid=$(id_of "$1" Uid) gid=$(id_of "$1" Gid) as_member=(env -i "PATH=$PATH")
  if [ "/proc/$1/root" -ef / ] && [ -n "$uid" ] && [ -n "$gid" ]; then
    if [ "$uid" = "$EUID" ]; then
      # Only root's PATH: a process that is root now may have chosen its binary as another user.
      jcmd=$(command -v jcmd)
    elif command -v setpriv; then
      jcmd=$(dirname "$(readlink "/proc/$1/exe")")/jcmd
      [ -x "$jcmd" ] || jcmd=$(command -v jcmd)
      as_member+=(setpriv --reuid "$uid" --regid "$gid" --clear-groups --no-new-privs)
    fi
  fi
  if [ -n "$jcmd" ]; then
    timeout -s KILL "$limit" "${as_member[@]}" "$jcmd" "$1" Thread.print >"$log-$1-threads.txt" 2>&1 &
    timeout -s KILL "$limit" "${as_member[@]}" "$jcmd" "$1" VM.metaspace >"$log-$1-metaspace.txt" 2>&1 &
  else
    # No tool delays the command, so the JVM gets this long to write its thread dump.
    timeout -s KILL "$limit" sleep 0.3 &
  fi
}

# Captures what it can within CaptureMs. All steps run in parallel and are cut off, because a hung JVM does not respond.
capture() {
  limit=$(printf '%d.%03d' $((10#$SSM_CaptureMs / 1000)) $((10#$SSM_CaptureMs % 1000)))
  # KiB per file: a tool that outlives its deadline keeps its file open, and must not fill the disk.
  ulimit -f 65536
  for pid in $pids; do
    # The quarantine has suspended the process, so only its own files show what was wrong.
    if [ -s "$log-$pid-process.txt" ] && has_quarantine; then continue; fi
    { options_of "$pid"; cat "/proc/$pid/status" "/proc/$pid/limits"; } >"$log-$pid-process.txt"
    jvm_counters "$pid" >"$log-$pid-counters.txt" &
    [ -z "${is_passive-}" ] || continue
    # A stopped process cannot write a dump, so the command does not wait for one.
    case $(stat_field "$pid" 3) in [Tt]) continue ;; esac
    # Attaching sends SIGQUIT, which would end anything but a JVM.
    if grep -q libjvm "/proc/$pid/maps"; then capture_jvm "$pid"; fi
  done
  timeout -s KILL "$limit" ss -tanop >"$log-sockets.txt" &
  wait
}

# Sets `log`, the prefix of the evidence files. It stays empty when nothing is captured.
capture_within() {
  log=
  [ "$((10#$SSM_CaptureMs))" -gt 0 ] || return 0
  deadline_ms=$(($(now_ms) + 10#$SSM_CaptureMs))
  folder=$(writable_folder "$root/var/log/quorate" "$root/run/quorate") || return 0
  log=$folder/fence-$fence
  # Without the lock and without this script's output, so that nothing waits for a straggler.
  capture 9>&- >/dev/null 2>&1 </dev/null &
  while kill -0 $! 2>/dev/null && [ "$(now_ms)" -lt "$deadline_ms" ]; do sleep 0.02; done
}
