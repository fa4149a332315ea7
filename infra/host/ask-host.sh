# Reports the state of the member, and records its owner. Run by the SSM agent as root, after the scripts that ask-host.yml lists.
#
#   running             it runs or is stopping; followed by its JVM's memory usage, its age in seconds, restarts, and "stopping"
#   exhausted           it runs, and its JVM has no memory left
#   starting            it starts, its owner will start it again, or the host still boots and has not run it; followed by restarts
#   failed              it has ended without a requested stop, and its owner does not start it again
#   inactive            a stop was requested, however the process then ended, or nothing proves one of the next four
#   inactive own        Quorate's kill or stop took it down, and nothing has started it since
#   inactive unsure     it has ended, and its owner cannot tell a stop from a crash
#   inactive exited     its unit has ended with success, and no stop was requested
#   inactive unstarted  the host has finished its boot, and its unit has not run in this boot
#   unknown             no owner knows its state or responds, its unit is active without a process, or the host shuts down
#
# port=N follows `running` if the member's unit or container listens there, and not on Port.
#
# restarts=N says how often the owner has restarted the member by itself since the last requested start. A pending restart is
# included. The word is omitted if the owner has no exact count.
#
# After an automatic restart, and with `failed`, `signal=N ended=T` or `status=N ended=T` says how and when the unit's main process
# last ended, if the journal has that. T is in milliseconds since the epoch. `success ended=T` is an exit that the unit counts as
# successful, such as status 0, or SIGTERM with SuccessExitStatus=143. systemd logs neither its signal nor its status.
#
# With Cluster, the answer is `config backups=N groups=TYPE`, `config second`, `config lite` or `config unread` (member-config.sh).
# The first ends in `async` if a map has asynchronous backups, or else in `nostats` if a map has its statistics off.
# If the member runs, `start=yes` or `start=no` follows, which says whether its owner could start it again.

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi
if [ -z "${SSM_Reached+x}" ]; then export SSM_Reached="{{Reached}}"; fi
if [ -z "${SSM_Cluster+x}" ]; then export SSM_Cluster="{{Cluster}}"; fi

# A restart resets the unit's ExecMain properties, so only the journal remembers the exit. The ids are those of "Unit process
# exited", "Unit succeeded" and "Unit failed". The result of a later run, which has another invocation id, supersedes an exit.
last_exit() {
  [ "$owner" = unit ] && ! is_container_detached || return 0
  timeout -s KILL 1 journalctl -qb -n 20 -o export _PID=1 "UNIT=$(unit_property Id)" \
    MESSAGE_ID={98e322203f7a4ed290d09fe03c09fe15,7ad2d189f7e94e70a38c781354912448,d9b373ed55a64feb8242e02dbe79a49c} 9>&- | awk -F= '
    /^__REALTIME_TIMESTAMP=[0-9]+$/ { at = substr($2, 1, length($2) - 3) }
    /^INVOCATION_ID=/ { run = $0 }
    /^MESSAGE_ID=7ad2d189/ { result = "success" }
    /^MESSAGE_ID=d9b373ed/ { result = "failure" }
    /^COMMAND=ExecStart$/ { is_main = 1 }
    /^EXIT_CODE=(killed|dumped)$/ { how = "signal" }
    /^EXIT_CODE=exited$/ { how = "status" }
    /^EXIT_STATUS=[0-9]+$/ { code = $2 }
    /^$/ {
      if (is_main && how != "" && code != "") { last = " " how "=" code " ended=" at; last_run = run }
      else if (result != "" && run != last_run) { last = result == "success" ? " success ended=" at : ""; last_run = run }
      at = run = result = is_main = how = code = ""
    }
    END { printf "%s", last }'
} 2>/dev/null

require_numbers Port
require_unit
refuse_other_host

asked_port=$SSM_Port
recall_port
find_member
record_owner
if [ "$SSM_Cluster" != - ]; then
  require_cluster
  start=
  if [ -n "$pids" ]; then start=" start=$(can_restart && echo yes || echo no)"; fi
  finish 0 "$(backup_config $pids)$start"
fi
[ -n "$owner" ] || finish 0 unknown
state=$(member_state)
case $state in running* | starting) ;; failed) finish 0 "failed$(last_exit)" ;; *) finish 0 "$state" ;; esac
restarts=$(owner restarts)
if ! is_number "$restarts"; then
  restarts=
elif [ "$restarts" = 0 ]; then
  restarts=' restarts=0'
else
  restarts="$(last_exit) restarts=$restarts"
fi
[ "$state" != starting ] || finish 0 "starting$restarts"

# A JVM that has no port yet, or no longer, may be the child of a wrapper script.
[ -n "$listeners" ] || pids="$pids $(for pid in $pids; do children_of "$pid"; done)"
memory=
for pid in $(printf '%s\n' $pids | sort -un); do
  if is_out_of_memory "$pid"; then finish 0 exhausted; fi
  memory=$memory$(memory_of "$pid")
done
set -- $listeners $pids $unit_main
if [ $# -gt 0 ] && age=$(age_ms "$1"); then memory="$memory age=$((age / 1000))"; fi
moved=
if [ "$SSM_Port" != "$asked_port" ] && [ -n "$listeners" ] && is_own_listener; then moved=" port=$SSM_Port"; fi
finish 0 "running$memory$restarts$moved${state#running}"
