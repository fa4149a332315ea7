# Finds the member and its owner: the unit that member.service names, a container, or nothing but the process itself.
# Each owner-*.sh implements the same functions, which `owner FUNCTION` calls:
#
#   name        prints the owner for a message
#   state       prints a state of ask-host.sh, or "empty" if the owner is active but has lost the member's process
#   restarts    prints how often the owner has restarted the member by itself, or nothing if it has no exact count
#   last_start  prints what identifies the member's latest start, or nothing if it is forgotten; fails without a response
#   kill        kills the member, so that no restart policy revives it
#   stop        begins a graceful stop, and does not wait for it
#   keep_down   runs after the member has ended; fails if something may still start it
#   start       starts the member again, and does not wait for it
#   output      prints what the member has written to its standard output since a time (seconds since the epoch)

owner() { "${owner}_$1" "${2-}"; }

# A JVM exits with these codes after SIGINT or SIGTERM, once its shutdown hooks have run.
is_graceful_exit() { [ "$1" = 130 ] || [ "$1" = 143 ]; }

# Hazelcast takes the next free port, and the probers accept as many (src/config/member-port.ts).
member_ports=8

listening_ports() { ss -ltn | awk '{ sub(/.*:/, "", $4); print $4 + 0 }' | sort -un; }

# For callers that know only member.port: sets SSM_Port to the port in Hazelcast's range on which a JVM listens.
locate_port() {
  local first=$((10#$SSM_Port)) each found=
  if has_recorded_higher_port && [ "$(start_ticks "$was_pid")" = "$was_ticks" ]; then SSM_Port=$was_port && return 0; fi
  for each in $(listening_ports); do
    [ "$each" -ge "$first" ] && [ "$each" -lt "$((first + member_ports))" ] || continue
    find_listeners "$each" && has_jvm $listeners || continue
    [ "$each" != "$first" ] || return 0
    found="$found $each"
  done
  set -- $found
  [ $# -le 1 ] || finish 22 "failed: no JVM listens on port $first, and several do on the next ones ($*)"
  SSM_Port=${1-$first}
}

# Sets `owner` (empty if nothing was found), `listeners`, and `pids`: the listeners and the owner's main process. If the member
# may run but cannot be identified, `unseen` says why.
#
# Another application on this host may have a Hazelcast of its own. If nothing listens on SSM_Port, or the listener is in
# another service or ran beside the member, SSM_Port changes to the port of the member's own unit or container.
find_member() {
  local port
  read_unit
  find_port_owner
  if [ -n "$listeners" ] && is_own_listener; then return 0; fi
  if port=$(own_port) && is_better_port "$port"; then
    SSM_Port=$port && find_port_owner
  elif [ "$owner$unit_problem" = process ] && [ -n "$listeners" ] && is_in_other_service $listeners; then
    unseen="port $SSM_Port belongs to pid $(echo $listeners), which another service than $SSM_Service runs"
  elif ! ran_beside_member || has_moved_up; then
    return 0
  elif [ "$was_owner" = process ]; then
    unseen="port $SSM_Port belongs to pid $(echo $listeners), which ran beside the member of port $was_port"
  else
    SSM_Port=$was_port && find_port_owner
  fi
}

is_own_listener() {
  unit_runs_member || { [ -n "$container" ] && read_record && [ "$container" = "$was_container" ]; }
} 2>/dev/null

# Prints the lowest other port within Hazelcast's range on which a JVM of the member's unit or container listens.
own_port() {
  local each asked=$((10#$SSM_Port))
  for each in $(listening_ports); do
    ((each != asked && each > asked - member_ports && each < asked + member_ports)) || continue
    if find_listeners "$each" && has_jvm $listeners && is_own_listener; then echo "$each" && return 0; fi
  done
  return 1
}

# A member outside its unit keeps its place, although the unit may have started a second one beside it.
is_better_port() ( # the unit's or container's port
  if [ -n "$listeners" ]; then ran_beside_member || is_in_other_service $listeners; return; fi
  SSM_Port=$1 && find_listeners "$1" && ! ran_beside_member
)

# A successor that starts while its predecessor lingers takes a higher port. A command names that only if the peers list it.
has_moved_up() { [ "$SSM_Port" -gt "$was_port" ] && [ "$(start_ticks "$was_pid")" != "$was_ticks" ]; } 2>/dev/null

ran_beside_member() {
  local each
  [ -n "$listeners" ] && read_record && [ "$was_port" != "$SSM_Port" ] || return 1
  for each in $listeners; do
    if [ "$each" = "$was_pid" ] || is_successor "$each"; then return 1; fi
  done
} 2>/dev/null

find_port_owner() {
  local each
  owner= pids= unseen= is_contained=
  find_listeners "$SSM_Port" || unseen="something listens on port $SSM_Port and its process cannot be seen"
  for each in $listeners; do shares_namespace "$each" pid || is_contained=yes; done
  if [ -z "$listeners$container" ]; then
    recall_owner
  elif unit_runs_member; then
    owner=unit
  else
    # The engine may not respond now, although it did when the record was written.
    [ -n "$container" ] || recall_container
    if [ -n "$container" ]; then owner=container; else owner=process; fi
  fi
  # Without a unit in the fleets file, only a JVM counts as the member: the listener may be a proxy in front of it.
  if [ "$owner$SSM_Service" = processnone ] && [ -n "$listeners" ] && ! has_jvm $listeners; then
    unseen="port $SSM_Port belongs to pid $(echo $listeners), which is not a JVM"
  fi
  pids="$pids $listeners"
  [ -z "$container" ] || pids="$pids $(container_main)"
  if [ "$owner" = unit ] && [ -n "$unit_main" ]; then
    if each=$(engine_part "$unit_main"); then [ -n "$forwarder" ] || forwarder=$each; else pids="$pids $unit_main"; fi
  fi
  pids=$(printf '%s\n' $pids | sort -un)
  for each in $pids; do ticks_of[$each]=$(start_ticks "$each"); done
  if [ -n "$forwarder" ] && [ -z "$listeners$container" ]; then
    unseen="the member runs in a container behind $forwarder, and its process cannot be told"
  fi
}

# Ends the command unless the member, or what owned it, was found. "Not found" is never a success.
require_member() {
  require_sight
  find_member
  [ -z "$unseen" ] || finish 22 "failed: $unseen"
  [ -z "$owner" ] || return 0
  local unit='member.service is not set'
  [ "$SSM_Service" = none ] || unit="unit $SSM_Service $unit_problem"
  finish 24 "failed: member not found: nothing listens on port $SSM_Port, no owner is recorded for that port, and $unit"
}

# ------------------------------------------------------------------------------------------------- the record

# A member that has ended leaves no process to inspect, so its owner is recorded while it runs. The record is in /run, because
# process ids mean nothing after a reboot.
record_folder=$root/run/quorate

record_owner() {
  set -- $listeners
  [ $# -gt 0 ] && [ -z "$unseen" ] && own_folder "$record_folder" || return 0
  local record=$record_folder/owner up
  # The uptime, in clock ticks of 10 ms, has a file of its own, because the last field of the record is the container.
  read -r up _ </proc/uptime
  echo "$1/${ticks_of[$1]} $((10#${up/./}))" >"$record.$$" && mv "$record.$$" "$record.seen"
  echo "$SSM_Port $owner $1 ${ticks_of[$1]} $engine $container" >"$record.$$" && mv "$record.$$" "$record"
} 2>/dev/null

read_record() {
  local record=$record_folder/owner
  [ ! -L "$record_folder" ] && [ -O "$record_folder" ] && [ -O "$record" ] &&
    read -r was_port was_owner was_pid was_ticks was_engine was_container <"$record" && is_number "$was_ticks"
}

# Succeeds if a process started after the host last saw the recorded member run. An earlier one ran beside the member. It may be a
# replacement that was started early, but it may as well be another application, so it is spared. For a record that an earlier
# version wrote, only the member's start is known.
is_successor() { # pid
  local process seen_ticks
  read -r process seen_ticks <"$record_folder/owner.seen" && [ "$process" = "$was_pid/$was_ticks" ] || seen_ticks=$was_ticks
  [ "$(start_ticks "$1")" -gt "$seen_ticks" ]
} 2>/dev/null

has_recorded_higher_port() {
  read_record && [ "$was_port" -gt "$SSM_Port" ] && [ "$was_port" -lt "$((10#$SSM_Port + member_ports))" ]
}

# The controller forgets a moved port once the member refuses connections there, and sends member.port again. A process that held
# member.port while the member ran on the recorded port is not the member.
recall_port() {
  local each
  [ "$SSM_Reached" != yes ] && has_recorded_higher_port || return 0
  find_listeners "$SSM_Port"
  for each in $listeners; do
    if is_successor "$each" && is_jvm "$each"; then return 0; fi
  done
  SSM_Port=$was_port
} 2>/dev/null

recall_container() {
  if read_record && [ "$was_pid" = "${listeners%%$'\n'*}" ] && [ "$was_ticks" = "$(start_ticks "$was_pid")" ]; then
    engine=$was_engine container=$was_container
  fi
}

# Nothing listens. A named unit is the owner, unless the port's last process ran outside it and the unit has started none since.
recall_owner() {
  [ -n "$unit_problem" ] || owner=unit
  read_record && [ "$was_port" = "$SSM_Port" ] || return 0
  if [ "$was_owner" != unit ]; then
    if [ -n "$owner" ] && [ -n "$unit_main" ] && is_successor "$unit_main"; then return 0; fi
    owner=$was_owner
  fi
  [ -n "$owner" ] || return 0
  engine=$was_engine container=$was_container
  # A JVM that has run out of memory closes its port and lives on.
  ticks_of[$was_pid]=$was_ticks
  if is_running "$was_pid"; then pids=$was_pid; fi
} 2>/dev/null

# Sets `caveat` if something may still start the member.
keep_down() {
  caveat=
  owner keep_down || caveat="; no container engine confirmed the stop, so a restart policy may revive it"
}

# ----------------------------------------------------------------------------------------------- the takedown

# An owner knows that a stop was requested, but not by whom, so Quorate records its own. A member that is already stopped, or
# stopping, is not recorded. Nobody has stopped an unstarted unit, but its mask would look like an operator's without the record.
take_down() { # kill or stop
  local start
  case $(echo $pids):$(owner state) in
    *unstarted) ;;
    *:inactive* | *stopping | :unknown) owner "$1"; return ;;
  esac
  # The record comes first, so that no query sees the stop without it. The owner is asked afterwards, so as not to delay a kill.
  record_takedown any
  owner "$1" || { forget_takedown; return 1; }
  if start=$(read_unit; owner last_start); then record_takedown "$start"; fi
  return 0
}

recorded_process() { if read_record; then echo "$was_pid/$was_ticks"; else echo none; fi; } 2>/dev/null

# `down` holds the fencing token, and `down.process` the process that was ended and its owner's last start.
record_takedown() { # the owner's last start, or any
  local record=$record_folder/down
  own_folder "$record_folder" && echo "$(recorded_process) $1" >"$record.new" && mv "$record.new" "$record.process" &&
    echo "$fence" >"$record"
} 2>/dev/null

forget_takedown() { rm -f "$record_folder"/down{,.process}; }

# A takedown counts until the host has seen another process, or the owner reports another start. Only the end of the recorded start
# must match, because an owner may have forgotten part or all of it.
is_taken_down() {
  local process start latest
  [ -O "$record_folder/down" ] && read -r process start <"$record_folder/down.process" &&
    [ "$process" = "$(recorded_process)" ] && latest=$(owner last_start) && [[ $start == any || $start == *"$latest" ]]
} 2>/dev/null

# The owner's state, corrected by what the owner cannot know: whether Quorate or the host's shutdown has requested a stop.
member_state() {
  local state
  state=$(owner state)
  case $state in running | starting) echo "$state" && return ;; esac
  # The host is asked after the owner, so that it reports every shutdown whose effect the owner has seen.
  if [ "$(system_state)" = stopping ]; then
    state=unknown
  elif [ "$state" != 'running stopping' ] && is_taken_down; then
    state='inactive own'
  elif [ "$state" = empty ]; then
    state=unknown
  fi
  echo "$state"
}
