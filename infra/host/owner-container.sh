# The owner `container`: a container of Docker or Podman, however it was created. See owner.sh. Both engines suspend the restart
# policy of a container that was killed or stopped through them, so the policy itself is never changed.

container_main() {
  local first
  first=$(inspect '[.State.Pid]' "$container")
  if is_number "$first" && [ "$first" -gt 1 ]; then echo "$first"; fi
}

container_name() { printf '%s container %.12s\n' "$engine" "$container"; }

container_state() {
  set -- $(inspect '[.State.Status] [.State.ExitCode] [.State.OOMKilled] [.HostConfig.RestartPolicy.Name]' "$container")
  case ${1-} in
    running | paused) echo running ;;
    stopping) echo running stopping ;;
    restarting) echo starting ;;
    exited | stopped) container_ending "$2" "$3" "${4-}" ;;
    *) if [ -n "$listeners" ]; then echo running; else echo unknown; fi ;;
  esac
}

# Whether an exited container was stopped or has failed. Exit code 137 is ambiguous: a stop that timed out also gives it.
container_ending() { # exit code, OOMKilled, restart policy
  case $(was_container_stopped):$1:$2:$3 in
    yes:* | *:0:* | *:130:* | *:143:*) echo inactive ;;
    no:* | *:true:*) echo failed ;;
    # These policies would have restarted a container that failed.
    *:always | *:unless-stopped) echo inactive ;;
    *:137:*) echo unknown ;;
    *) echo failed ;;
  esac
}

# Prints yes, no, or nothing if the engine does not remember: Docker keeps only its latest events, and older versions of Podman
# do not have the field.
was_container_stopped() {
  if [ "$engine" = podman ]; then
    inspect '[.State.StoppedByUser]' "$container" | sed -n 's/^true$/yes/p; s/^false$/no/p'
    return
  fi
  local events
  events=$(ask_engine events --filter "container=$container" --since "$(inspect '[.State.StartedAt]' "$container")" \
    --until "$(date +%s.%N)" 2>/dev/null)
  case $events in
    *' container stop '* | *' container kill '*signal=9[,\)]*) echo yes ;;
    *' container die '*) echo no ;;
  esac
}

container_kill() {
  ask_engine kill "$container" >/dev/null 2>&1
  kill_pids
}

# The engine kills a container when its stop timeout ends, so the timeout is longer than any stop that Quorate waits for.
container_stop() {
  local first
  first=$(inspect '[.State.Pid]' "$container") || return 1
  setsid "$engine" stop -t 3600 "$container" </dev/null >/dev/null 2>&1 9>&- &
  # A shell as the container's first process passes no signal on. The engine gets a second to register the stop first.
  if [ "$first" != 0 ] && ! catches_sigterm "$first"; then sleep 1 && process_stop; fi
  return 0
}

# Stopping also cancels a restart that is pending. A container that was run with --rm no longer exists.
container_keep_down() {
  local listed
  ask_engine stop -t 0 "$container" >/dev/null 2>&1 && return 0
  listed=$(ask_engine ps -aq --filter "id=$container" 2>/dev/null) && [ -z "$listed" ]
}

# Podman's monitor process stays in the caller's control group, so a scope keeps it out of the SSM agent's.
container_start() {
  local scope=()
  if [ "$engine" = podman ] && [ -d "$root/run/systemd/system" ]; then scope=(systemd-run --quiet --scope); fi
  timeout -s KILL 15 setsid -w ${scope[@]+"${scope[@]}"} "$engine" start "$container" </dev/null >/dev/null 2>&1 9>&-
}

container_output() { ask_engine logs --since "$1" --tail 50000 "$container" 2>/dev/null; }
