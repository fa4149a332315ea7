# Stops the member on this host gracefully and verifies it. Run by the SSM agent as root, after the scripts that stop-member.yml
# lists. It kills no process: it reports a timeout, and Quorate decides what follows.
#
# Its own exit codes:
#
#   0 stopped, or already gone   20 still running at the timeout   21 its owner refuses the stop
#   22 cannot see which process listens   24 neither the member nor its owner was found   28 it is quarantined

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_Fence+x}" ]; then export SSM_Fence="{{Fence}}"; fi
if [ -z "${SSM_NotAfter+x}" ]; then export SSM_NotAfter="{{NotAfter}}"; fi
if [ -z "${SSM_StopMs+x}" ]; then export SSM_StopMs="{{StopMs}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi
if [ -z "${SSM_Reached+x}" ]; then export SSM_Reached="{{Reached}}"; fi
if [ -z "${SSM_CaptureMs+x}" ]; then export SSM_CaptureMs="{{CaptureMs}}"; fi

check_parameters() {
  require_numbers Fence NotAfter StopMs Port CaptureMs
  require_unit
}

seconds_since() { # ms
  tenths=$((($(now_ms) - $1 + 50) / 100))
  echo "$((tenths / 10)).$((tenths % 10))"
}

# Waits until no process is left and nothing listens on the port.
wait_for_end() {
  while :; do
    left=
    for pid in $pids; do is_running "$pid" && left="$left$pid "; done
    listening=$(listening_pids "$SSM_Port") || listening=unseen
    if [ -z "$left$listening" ]; then return 0; fi
    [ "$(now_ms)" -lt "$deadline_ms" ] || return 1
    sleep 0.1
  done
}

# Sets `log` as capture_within does. The capture runs in a process of its own, so the stop follows within a second even if it hangs.
capture_before_stop() {
  log=
  # A command that is about to expire has no time for evidence.
  [ -n "$pids" ] && [ "$((10#$SSM_NotAfter - $(now_ms)))" -gt 1000 ] || return 0
  [ "$((10#$SSM_CaptureMs))" -le 700 ] || SSM_CaptureMs=700
  read -r -t 0.9 log < <(
    exec 9>&- 2>/dev/null </dev/null
    capture_within
    echo "$log"
  ) || log=
}

# The result comes before the evidence too, because the controller's status call returns only the first 2,500 characters.
finish_with_evidence() { # exit code, result
  if [ -n "$log" ]; then
    printf '%s\n' "$2" "$(timeout 1 cat < <(exec 2>/dev/null </dev/null; summarise_evidence))"
  fi
  finish "$@"
}

check_parameters
refuse_late
refuse_other_host
take_lock lock
refuse_older_fence "$SSM_InstanceId"
clear_ended_quarantine
# A process must run to stop gracefully, and would then write what it remembers.
if has_quarantine; then finish 28 'refused: the member is quarantined, so release it or kill it'; fi

recall_port
require_member
record_owner
capture_before_stop
began_ms=$(now_ms)
deadline_ms=$((began_ms + 10#$SSM_StopMs))
asked=yes
take_down stop || asked=no
if [ -z "$pids" ]; then
  keep_down
  finish 0 "already gone: $(owner name) does not run and nothing listens on port $SSM_Port, fence $fence$caveat"
fi
if [ "$asked" = no ]; then finish 21 "failed: $(owner name) could not be asked to stop, fence $fence"; fi
# A concurrent kill must not wait for this stop.
exec 9>&-
if ! wait_for_end; then
  finish_with_evidence 20 "failed: pid $(echo $left $listening | tr ' ' '\n' | sort -un | xargs) is still there after $(seconds_since "$began_ms") s, fence $fence"
fi
keep_down
finish_with_evidence 0 "stopped pid $(echo $pids) in $(seconds_since "$began_ms") s, fence $fence$caveat"
