# Says in one word what becomes of the member's service, and changes nothing. Run by the SSM agent as root, behind order.sh,
# processes.sh and counters.sh.
#
#   running    it runs, or is being stopped; behind the word: how full its JVM's memory is, its age in seconds, and "stopping"
#   exhausted  it runs, and its JVM has no memory left
#   starting   it starts, or systemd will start it again
#   failed     it has ended, and systemd does not start it again
#   inactive   it was stopped, or has ended in good order
#   unknown    systemd knows no such service, or there is no systemd

# Agents before 3.3.2746 know no environment variables and put the values into the text instead.
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi

require_unit
refuse_other_host

unit=$(timeout 3 systemctl show -p LoadState -p ActiveState -p Result -p ExecMainStatus "$SSM_Service" 2>/dev/null) || finish 0 unknown
property() { printf '%s\n' "$unit" | sed -n "s/^$1=//p"; }
case $unit in
  # Of a name that it does not know systemd says that it is inactive.
  *LoadState=not-found*) finish 0 unknown ;;
  *ActiveState=active* | *ActiveState=reloading* | *ActiveState=deactivating*)
    main=$(main_process) memory=
    # A wrapper script may have started the JVM.
    for pid in $main $(cat "/proc/$main/task/$main/children" 2>/dev/null); do
      if is_out_of_memory "$pid"; then finish 0 exhausted; fi
      memory=$memory$(memory_of "$pid")
    done
    if [ -n "$main" ] && age=$(age_ms "$main"); then memory="$memory age=$((age / 1000))"; fi
    case $unit in *ActiveState=deactivating*) memory="$memory stopping" ;; esac
    finish 0 "running$memory"
    ;;
  *ActiveState=activating*) finish 0 starting ;;
  *ActiveState=failed*)
    # A JVM that is stopped ends with 143, a failure unless its unit says SuccessExitStatus=143. One that hands its data over for
    # longer than TimeoutStopSec is killed (9).
    case $(property Result):$(property ExecMainStatus) in
      exit-code:143 | timeout:9) finish 0 inactive ;;
    esac
    finish 0 failed
    ;;
  *ActiveState=inactive*) finish 0 inactive ;;
esac
finish 0 unknown
