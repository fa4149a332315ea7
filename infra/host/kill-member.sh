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
  clear_ended_quarantine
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
clear_ended_quarantine
# The result comes before the evidence too, because the controller's status call returns only the first 2,500 characters.
[ -z "$container" ] || told="$told in $(container_name)"
result="killed pid $told, fence $fence$caveat"
echo "$result"
summarise_evidence 2>/dev/null 9>&-
finish 0 "$result"
