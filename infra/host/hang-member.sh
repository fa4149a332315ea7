# Suspends the member on this host (SIGSTOP) to simulate a long JVM pause. Only operators may run this rehearsal, no function. The
# member resumes automatically when the time is over, even if the caller, the agent or Quorate has failed. Run by the SSM agent as
# root, after the scripts that hang-member.yml lists.
#
# Its own exit codes:
#
#   0 suspended   20 no member process runs   21 it would not resume automatically
#   22 cannot see which process listens, or which one it is in a container   23 it is process 1
#   24 neither the member nor its owner was found

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_NotAfter+x}" ]; then export SSM_NotAfter="{{NotAfter}}"; fi
if [ -z "${SSM_Seconds+x}" ]; then export SSM_Seconds="{{Seconds}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi

longest_s=600

check_parameters() {
  require_sight
  require_numbers NotAfter Seconds Port
  require_unit
  seconds=$((10#$SSM_Seconds))
  if [ "$seconds" -lt 1 ] || [ "$seconds" -gt "$longest_s" ]; then
    finish 10 "refused: Seconds is not between 1 and $longest_s"
  fi
}

# The pid may have been reused by then. The lock keeps a quarantine from beginning between the check and the signal.
go_on() { # seconds, then of each process its number and its start
  sleep "$1"
  shift
  exec 9>"$lock_folder/lock"
  flock -w 60 9
  if has_quarantine; then return; fi
  while [ $# -ge 2 ]; do
    if [ "$(start_ticks "$1")" = "$2" ]; then kill -CONT "$1"; fi
    shift 2
  done
}

# Schedules the resume before suspending, in case this script dies halfway.
arm_end() {
  script=$lock_folder/rehearsal-$BASHPID
  {
    declare -f stat_field start_ticks has_quarantine go_on
    declare -p PATH lock_folder record_folder
    echo "rm -f '$script'; go_on $seconds$held; exit"
  } >"$script" || return 1
  # A systemd service outlives the agent; without systemd, a separate process is the fallback.
  if [ -d "$root/run/systemd/system" ] && timeout 3 systemd-run --quiet --unit "quorate-rehearsal-$BASHPID" \
    /bin/bash "$script" >/dev/null 2>&1 9>&-; then
    return 0
  fi
  setsid /bin/bash "$script" </dev/null >/dev/null 2>&1 9>&- &
  # The process has read its script, and waits.
  for _ in {1..40}; do
    [ -e "$script" ] || return 0
    sleep 0.05
  done
  return 1
}

check_parameters
refuse_late
refuse_other_host
take_lock rehearsal-lock

locate_port
require_member
[ -n "$pids" ] || finish 20 "failed: $(owner name) does not run and nothing listens on port $SSM_Port"
held=
for pid in $pids; do
  [ "$pid" -gt 1 ] || finish 23 'refused: it is process 1 of this host'
  held="$held $pid $(start_ticks "$pid")"
done
arm_end || finish 21 'refused: it would not go on by itself'
kill -STOP $pids
finish 0 "held still: pid $(echo $pids), for $seconds s at most"
