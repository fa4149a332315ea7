# Kills the member on this host and verifies it. Run by the SSM agent as root, after the scripts that kill-member.yml lists.
#
# Its own exit codes:
#
#   0 killed, or already gone   14 the process is newer than the command   20 the process does not die
#   21 something listens again   22 cannot see which process listens, or which one it is in a container
#   23 it is process 1   24 neither the member nor its owner was found   27 spared, with IfSilentAt (witness.sh)

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_Fence+x}" ]; then export SSM_Fence="{{Fence}}"; fi
if [ -z "${SSM_NotAfter+x}" ]; then export SSM_NotAfter="{{NotAfter}}"; fi
if [ -z "${SSM_StartedBefore+x}" ]; then export SSM_StartedBefore="{{StartedBefore}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi
if [ -z "${SSM_Reached+x}" ]; then export SSM_Reached="{{Reached}}"; fi
if [ -z "${SSM_CaptureMs+x}" ]; then export SSM_CaptureMs="{{CaptureMs}}"; fi
if [ -z "${SSM_IfSilentAt+x}" ]; then export SSM_IfSilentAt="{{IfSilentAt}}"; fi
if [ -z "${SSM_SentAt+x}" ]; then export SSM_SentAt="{{SentAt}}"; fi
if [ -z "${SSM_EvenIfBusy+x}" ]; then export SSM_EvenIfBusy="{{EvenIfBusy}}"; fi

check_parameters() {
  require_numbers Fence NotAfter StartedBefore Port CaptureMs IfSilentAt SentAt
  require_unit
}

# ------------------------------------------------------------------------------------------------ the process

started_at_ms() {
  age=$(age_ms "$1") || return 1
  echo $(($(now_ms) - age))
}

told='' separator=''

refuse_newer_processes() {
  for pid in $pids; do
    [ "$pid" -gt 1 ] || finish 23 'refused: it is process 1 of this host'
    started=$(started_at_ms "$pid") || continue
    newer_ms=$((started - 10#$SSM_StartedBefore))
    if [ "$newer_ms" -gt 0 ]; then
      finish 14 "refused: pid $pid started $newer_ms ms after the member misbehaved, it is another process"
    fi
    told="$told$separator$pid (started $(date -u -d "@$((started / 1000))" +%FT%TZ))"
    separator=', '
  done
}

# -------------------------------------------------------------------------------------------------- evidence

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
    # No tool delays the kill, so the JVM gets this long to write its thread dump.
    timeout -s KILL "$limit" sleep 0.3 &
  fi
}

# Captures what it can within CaptureMs. All steps run in parallel and are cut off, because a hung JVM does not respond.
capture() {
  limit=$(printf '%d.%03d' $((10#$SSM_CaptureMs / 1000)) $((10#$SSM_CaptureMs % 1000)))
  # KiB per file: a tool that outlives its deadline keeps its file open, and must not fill the disk.
  ulimit -f 65536
  for pid in $pids; do
    { options_of "$pid"; cat "/proc/$pid/status" "/proc/$pid/limits"; } >"$log-$pid-process.txt"
    jvm_counters "$pid" >"$log-$pid-counters.txt" &
    [ -z "${is_passive-}" ] || continue
    # A stopped process cannot write a dump, so the kill does not wait for one.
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
  captured_at_ms=$(now_ms)
  deadline_ms=$((captured_at_ms + 10#$SSM_CaptureMs))
  folder=$(writable_folder "$root/var/log/quorate" "$root/run/quorate") || return 0
  log=$folder/fence-$fence
  # Without the lock and without this script's output, so that nothing waits for a straggler.
  capture 9>&- >/dev/null 2>&1 </dev/null &
  while kill -0 $! 2>/dev/null && [ "$(now_ms)" -lt "$deadline_ms" ]; do sleep 0.02; done
}

# ---------------------------------------------------------------------------------------------------- killing

# A killed JVM with a large heap needs up to 3 s to release its memory, and closes its sockets only then.
dies_within_ms=5000

prove() {
  deadline_ms=$(($(now_ms) + dies_within_ms))
  while :; do
    left=
    for pid in $pids; do is_running "$pid" && left=$pid; done
    listening=$(listening_pids "$SSM_Port") || listening=unseen
    if [ -z "$left$listening" ]; then return 0; fi
    [ "$(now_ms)" -lt "$deadline_ms" ] || break
    sleep 0.02
  done
  if [ -n "$left" ]; then
    finish 20 "failed: pid $left does not die (state $(stat_field "$left" 3)), fence $fence"
  fi
  finish 21 "failed: port $SSM_Port is listened on again by pid $(echo $listening)"
}

check_parameters
refuse_late
refuse_other_host
if [ "$((10#$SSM_IfSilentAt))" -gt 0 ]; then
  witness
  record_owner
else
  take_lock lock
  refuse_older_fence "$SSM_InstanceId"
  recall_port
  require_member
  refuse_newer_processes
  record_owner
  # The owner has no process, or those that were found have ended since.
  if [ -z "$told" ]; then
    take_down stop
    keep_down
    finish 0 "already gone: $(owner name) does not run and nothing listens on port $SSM_Port, fence $fence$caveat"
  fi
  capture_within
  refuse_late
fi
take_down kill
prove
keep_down
# The result comes before the evidence too, because the controller's status call returns only the first 2,500 characters.
[ -z "$container" ] || told="$told in $(container_name)"
result="killed pid $told, fence $fence$caveat"
echo "$result"
summarise_evidence 2>/dev/null 9>&-
finish 0 "$result"
