# The owner `unit`: the systemd unit that member.service names, if it exists to run the member. See owner.sh.

# On a host that is short of memory systemd may not answer, and systemctl would wait 25 s: longer than a command is valid.
ask_systemd() { timeout 2 systemctl "$@" "$SSM_Service" >/dev/null 2>&1 9>&-; }

system_state() { timeout 2 systemctl is-system-running 2>/dev/null 9>&-; }

unit_property() { # name
  local rest=$'\n'$unit_facts
  case $rest in *$'\n'"$1="*) rest=${rest#*$'\n'"$1="} && echo "${rest%%$'\n'*}" ;; esac
}

# Container engines, and the services from which a boot script, a deployment or a person happens to start a member.
is_shared_unit() {
  case ${SSM_Service%.service} in
    docker | containerd | podman | podman-restart | crio | ecs | kubelet | snap.docker.*) ;;
    cloud-final | cloud-config | cloud-init | cloud-init-local | cloud-init-main | cloud-init-network | rc-local | cfn-hup) ;;
    *amazon-ssm-agent | codedeploy-agent | cron | crond | atd | ssh | sshd | user@*) ;;
    *) case $(program_of "$unit_main") in dockerd | containerd | crio) ;; *) return 1 ;; esac ;;
  esac
}

# Sets `unit_facts`, `unit_main`, and `unit_problem`, which is empty if the unit may own the member.
read_unit() {
  unit_facts= unit_main= unit_problem='is not set'
  [ "$SSM_Service" != none ] || return 0
  unit_problem=
  unit_facts=$(timeout 3 systemctl show "$SSM_Service" 2>/dev/null 9>&- \
    -p LoadState,ActiveState,Result,ExecMainStatus,MainPID,ControlGroup,ExecStart,TimeoutStopUSec,RefuseManualStart,RefuseManualStop \
    -p Id,Job,InvocationID,SubState,NRestarts,LogLevelMax \
    --property={InactiveExit,ActiveEnter,ActiveExit,ExecMainExit}TimestampMonotonic) ||
    unit_problem='cannot be read from systemd'
  unit_main=$(unit_property MainPID)
  # Older versions of systemd let a service name any process as its main one (sd_notify).
  is_number "$unit_main" && [ "$unit_main" -gt 1 ] && [ -d "/proc/$unit_main" ] &&
    { [ -z "$(unit_property ControlGroup)" ] || is_in_unit "$unit_main"; } || unit_main=
  if [ "$(unit_property LoadState)" = not-found ]; then unit_problem='does not exist'; fi
  if is_shared_unit; then unit_problem='runs more than the member'; fi
}

# Only the last part of the control group is compared, because systemctl may escape the slices before it.
unit_group() {
  local group
  group=$(unit_property ControlGroup)
  if [ -n "$group" ]; then echo "${group##*/}"; else echo "$SSM_Service"; fi
}

is_in_unit() { # pid
  local line group
  group=$(unit_group)
  while read -r line; do
    case $line/ in */"$group"/*) return 0 ;; esac
  done 2>/dev/null <"/proc/$1/cgroup"
  return 1
}

# A member that a person or a script has started is in no service, or in a shared one.
is_in_other_service() { # pid
  local name
  name=$(sed -n 's|.*/\([^/]*\.service\)$|\1|p' "/proc/$1/cgroup" | tail -n 1)
  [ -n "$name" ] && ! grep -qF "/$name" "/proc/$unit_main/cgroup" && ! SSM_Service=$name unit_main= is_shared_unit
} 2>/dev/null

unit_runs_member() {
  case $unit_problem in '' | 'cannot be read'*) ;; *) return 1 ;; esac
  local each
  for each in $listeners; do
    if [ "$each" = "$(unit_property MainPID)" ] || is_in_unit "$each" || descends_from "$each" "$unit_main"; then return 0; fi
  done
  if [ -n "$container$forwarder" ] || ! shares_namespace "$each" pid; then
    unit_runs_container
  else
    # The listener is a proxy in front of the unit's JVM.
    [ -n "$unit_main" ] && ! has_jvm $listeners && has_jvm "$unit_main" $(children_of "$unit_main")
  fi
}

# A container is no child of the client that runs it, so the unit's commands must show that they run this container.
unit_runs_container() {
  local commands each
  commands=$(
    unit_property ExecStart
    for each in $unit_main $(children_of "$unit_main"); do program_of "$each" && tr '\0' '\n' <"/proc/$each/cmdline"; done 2>/dev/null
  )
  echo "$commands" | grep -qwE 'docker|podman|conmon|nerdctl' || return 1
  # Without a response from the engine, the fleets file is trusted.
  [ -n "$container" ] || return 0
  for each in "$container" $(inspect '[.Name] [.Config.Image]' "$container"); do
    if echo "$commands" | grep -qwF -- "${each#/}"; then return 0; fi
  done
  echo "$commands" | grep -qw compose && inspect '[.Config.Labels]' "$container" | grep -qF com.docker.compose.project
}

# Prints the unit that runs the member, whether or not the fleets file names it. For init and doctor.
actual_unit() (
  clients=$(grep -lsxE 'docker|docker-compose|podman|conmon' /proc/[0-9]*/comm | cut -d/ -f3)
  [ -n "$container" ] || clients=
  for pid in $listeners $clients; do
    SSM_Service=$(timeout 3 systemctl status --no-pager "$pid" 2>/dev/null | sed -nE '1s/^[^A-Za-z0-9]*([A-Za-z0-9:_.@-]+\.service)( .*)?$/\1/p')
    if [ -n "$SSM_Service" ] && read_unit && unit_runs_member; then echo "$SSM_Service" && return; fi
  done
)

unit_name() { echo "$SSM_Service"; }

# A unit that only starts a detached container stays active, whatever becomes of the container.
is_container_detached() { [ -n "$container" ] && [ -z "$unit_main" ] && [[ $(unit_property ActiveState) =~ ^(active|reloading)$ ]]; }

# RemainAfterExit keeps a unit active after its last process has ended.
is_unit_empty() {
  [ "$(unit_property SubState)" = exited ] && [ -z "$pids" ] &&
    ! cat /proc/[0-9]*/cgroup 2>/dev/null | sed 's|$|/|' | grep -qF "/$(unit_group)/"
}

unit_state() {
  if is_container_detached; then container_state; return; fi
  case $(unit_property ActiveState):$(unit_property Job) in
    active:* | reloading:*) if is_unit_empty; then echo empty; else echo running; fi ;;
    deactivating:*) echo running stopping ;;
    # A unit keeps its state while its start job waits for other units.
    activating:* | inactive:[1-9]* | failed:[1-9]*) echo starting ;;
    inactive:*) unit_inactivity ;;
    failed:*) unit_ending ;;
    *) echo unknown ;;
  esac
}

# systemd counts a restart when it queues the job, after RestartSec, and resets the count only when a requested start begins.
# While a job waits, it is not known which of the two has queued it.
unit_restarts() {
  if is_container_detached; then container_restarts; return; fi
  local count
  count=$(unit_property NRestarts)
  is_number "$count" || return 0
  case $(unit_property SubState):$(unit_property Job) in
    auto-restart:[1-9]*) ;;
    auto-restart:*) echo $((count + 1)) ;;
    dead:* | failed:*) [ "$count" != 0 ] || echo 0 ;;
    *) echo "$count" ;;
  esac
}

# Microseconds from the boot to the unit's latest event of this kind, or 0.
unit_time() { # event
  local time
  time=$(unit_property "$1TimestampMonotonic")
  if is_number "$time"; then echo "$time"; else echo 0; fi
}

# Prints the fields of the latest journal entry in which systemd reports a job of the unit.
unit_last_job() { # further matches
  timeout -s KILL 2 journalctl -qb -n 1 -o export _PID=1 "UNIT=$(unit_property Id)" JOB_TYPE={start,stop} "$@" 2>/dev/null 9>&-
}

# Prints what systemd has logged about a unit in this boot, as one word for each event. Fails if the journal cannot be read.
# The ids are those of `journalctl --list-catalog`. A start job without an invocation was skipped, or has lost a dependency.
journal_events() ( # unit
  set -o pipefail
  timeout -s KILL 2 journalctl -qb -o export _PID=1 "UNIT=$1" 9>&- | awk -v RS= '
    /\nMESSAGE_ID=(de5b426a|9d1aaa27)| on client request/ { printf " stop"; next }
    /\nJOB_TYPE=start/ && !/\nINVOCATION_ID=[0-9a-f]/ { next }
    /\nMESSAGE_ID=(7d4958e8|39f53479)/ { printf " start" }
    /\nMESSAGE_ID=7ad2d189/ { printf " success" }
    /\nMESSAGE_ID=(be02cf68|d9b373ed)/ { printf " failure" }'
) 2>/dev/null

# A missing event proves something only if the journal would hold it. Every ordinary unit starts after sysinit.target, and that
# target's entry has the same priority as the unit's, so rotation and log levels remove it first.
is_journal_complete() { [[ $(unit_property LogLevelMax) != [0-5] && $(journal_events sysinit.target) == *start ]]; }

# A mask in /run does not show in LoadState if the unit file is in /etc.
is_unit_masked() {
  [ "$(unit_property LoadState)" = masked ] || [ "$(readlink "$root/run/systemd/system/$(unit_property Id)")" = /dev/null ]
}

# Says why a unit is inactive. systemd forgets an inactive unit that is not enabled, so only the journal can tell.
unit_inactivity() {
  local system events
  system=$(system_state)
  if is_unit_masked || ! events=$(journal_events "$(unit_property Id)"); then echo inactive && return; fi
  case $events in
    '')
      if [ "$(unit_time InactiveExit)" = 0 ] && ! read_record 2>/dev/null && is_journal_complete; then
        case $system in
          initializing | starting) echo starting && return ;;
          running | degraded) echo inactive unstarted && return ;;
        esac
      fi
      ;;
    *'start success')
      # SIGTERM is a success to systemd, but it shows in the status for as long as systemd remembers the unit.
      if [ "$(unit_property ExecMainStatus)" = 0 ] && ! was_unit_container_stopped; then echo inactive exited && return; fi
      ;;
    # The unit may have been started since it was read.
    *start) if [[ $(read_unit; unit_property ActiveState) == activ* ]]; then echo starting && return; fi ;;
  esac
  echo inactive
}

# systemd also marks a unit as failed when a requested stop ends badly, so the order of events decides: a stop takes the unit out
# of the active state before its main process ends, and a crash afterwards.
unit_ending() {
  case $(unit_property Result) in
    # In these cases systemd itself has ended the process, or has refused to start it.
    watchdog | oom-kill | start-limit*) echo failed && return ;;
    exit-code) is_graceful_exit "$(unit_property ExecMainStatus)" && echo inactive && return ;;
  esac
  local began_at=$(unit_time InactiveExit) active_at=$(unit_time ActiveEnter) left_at=$(unit_time ActiveExit)
  local ended_at=$(unit_time ExecMainExit)
  if ((began_at <= left_at && left_at < ended_at && left_at > 0)); then
    echo inactive
  elif ((active_at <= ended_at && ended_at <= left_at && ended_at > 0)); then
    was_unit_container_stopped || { echo failed && return; }
    # Podman also records the `podman stop` that a unit's ExecStopPost runs after a crash.
    if [ "$engine" = podman ]; then echo inactive unsure; else echo inactive; fi
  else
    # The unit never became active, or has no main process. Only the journal knows how its last job ended.
    case $(unit_last_job "INVOCATION_ID=$(unit_property InvocationID)") in
      *JOB_TYPE=stop*) echo inactive ;;
      *JOB_RESULT=failed*) echo failed ;;
      *) echo inactive unsure ;;
    esac
  fi
}

# To systemd, a stop through the container's engine looks like a crash. The recorded container counts only if it belongs to the
# unit's latest run. A clock tick is 10,000 microseconds.
was_unit_container_stopped() {
  [ -n "$container" ] && read_record && ((was_ticks * 10000 >= $(unit_time InactiveExit))) && [ "$(was_container_stopped)" = yes ]
}

# systemd forgets an inactive unit that is not enabled, but the journal keeps the id of its last run.
unit_last_start() {
  [ -z "$unit_problem" ] || return 1
  if [ "$(unit_time InactiveExit)" -gt 0 ]; then
    echo "$(unit_time InactiveExit)/$(unit_property InvocationID)"
  else
    unit_last_job | sed -n 's/^INVOCATION_ID=//p'
  fi
}

# A stop job keeps systemd from starting the service again, wherever the unit file lies; a mask in /run would be
# shadowed by a unit file in /etc (systemd.unit(5)). The job may take 90 s with a hung JVM, so nothing waits for it.
unit_stop() { ask_systemd stop --no-block; }

# The engine's client ends with its container. Killed, Podman's would leave the container behind, whose name then blocks a start.
# systemd's stop sends SIGCONT, so a quarantined member is killed before it. The stop still cancels the unit's restart.
unit_kill() {
  if has_quarantine; then kill_pids; fi
  unit_stop
  if [ -n "$container" ]; then container_kill; else kill_pids && ask_systemd kill -s SIGKILL; fi
  return 0
}

# The mask keeps a timer, a dependency or an operator from starting the unit.
unit_keep_down() {
  ask_systemd mask --runtime
  [ -z "$container" ] || container_keep_down
}

unit_start() {
  ask_systemd unmask --runtime
  # A unit that has reached its start limit refuses to start until it is reset.
  ask_systemd reset-failed
  # `start` would do nothing to a unit that stayed active when its detached container failed.
  ask_systemd restart --no-block
}

unit_output() {
  if [ -n "$container" ] && container_output "$1"; then return 0; fi
  timeout -s KILL 1 journalctl -u "$SSM_Service" --since "@$1" -o cat --no-pager
}
