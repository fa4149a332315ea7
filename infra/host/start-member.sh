# Asks the member's owner to restart it, and does not wait until it listens. Run by the SSM agent as root, after the scripts that
# start-member.yml lists. It starts only a member that has failed, that Quorate's own kill or stop took down, or whose unit has
# not run in this boot.
#
# Its own exit codes:
#
#   0 started, or already running   21 its owner refuses the start   22 its state is unknown, or its old process has not ended
#   24 neither the member nor its owner was found   25 it has no owner that could start it   26 an operator has stopped it, or may have

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_Fence+x}" ]; then export SSM_Fence="{{Fence}}"; fi
if [ -z "${SSM_NotAfter+x}" ]; then export SSM_NotAfter="{{NotAfter}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi
if [ -z "${SSM_Reached+x}" ]; then export SSM_Reached="{{Reached}}"; fi

require_numbers Fence NotAfter Port
require_unit
refuse_late
refuse_other_host
take_lock lock
refuse_older_fence "$SSM_InstanceId"
clear_ended_quarantine

recall_port
require_member
case $owner:$(member_state) in
  *:running | *:starting) finish 0 "already running: $(owner name), fence $fence" ;;
  process:*) finish 25 'refused: the member has neither a unit nor a container that could start it' ;;
  *:failed | *:'inactive unstarted') ;;
  *:'inactive own') [ -z "$pids" ] || finish 22 "failed: pid $(echo $pids) of $(owner name) has not ended" ;;
  *:'inactive unsure') finish 26 "refused: cannot tell whether $(owner name) has failed or was stopped" ;;
  *:'inactive exited') finish 26 "refused: $(owner name) has ended with success, which counts as a stop" ;;
  *:unknown) finish 22 "failed: the state of $(owner name) is unknown" ;;
  *) finish 26 "refused: $(owner name) was stopped, and not by this eviction" ;;
esac
refuse_late
owner start || finish 21 "failed: $(owner name) could not be started, fence $fence"
forget_takedown
finish 0 "started $(owner name), fence $fence"
