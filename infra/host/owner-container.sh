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
    *)
      if [ -n "$listeners" ]; then
        echo running
      elif is_container_removed && [ "$(was_container_stopped)" = yes ]; then
        echo inactive
      else
        echo unknown
      fi
      ;;
  esac
}

# Whether an exited container was stopped or has failed.
container_ending() { # exit code, OOMKilled, restart policy
  if is_graceful_exit "$1" || [ "$1" = 0 ]; then echo inactive && return; fi
  case $(was_container_stopped):$1:$2:$3 in
    yes:*) echo inactive ;;
    no:* | *:true:*) echo failed ;;
    # These policies would have restarted a container that failed.
    *:always | *:unless-stopped) echo inactive ;;
    # A stop that timed out gives the same exit code as any other SIGKILL.
    *:137:*) echo inactive unsure ;;
    *) echo failed ;;
  esac
}

# Prints yes, no, or nothing if the engine does not remember. Older versions of Podman do not have the field, and their events
# omit a stop that timed out. Docker's events outlive a removed container, but only the latest ones are kept.
was_container_stopped() {
  if [ "$engine" = podman ]; then
    inspect '[.State.StoppedByUser]' "$container" | sed -n 's/^true$/yes/p; s/^false$/no/p'
    return
  fi
  local events
  events=$(ask_engine events --filter "container=$container" --since 1 --until "$(date +%s.%N)" 2>/dev/null)
  case ${events##* container start } in
    *' container stop '* | *' container kill '*signal=9[,\)]*) echo yes ;;
    *' container die '*) echo no ;;
  esac
}

# A container that was run with --rm is removed when it ends.
is_container_removed() {
  local listed
  listed=$(ask_engine ps -aq --filter "id=$container" 2>/dev/null) && [ -z "$listed" ]
}

container_last_start() { inspect '[.State.StartedAt]' "$container" || is_container_removed; }

# Docker counts a restart as soon as it is pending.
container_restarts() { inspect '[.RestartCount]' "$container"; }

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

# Stopping also cancels a restart that is pending.
container_keep_down() { ask_engine stop -t 0 "$container" >/dev/null 2>&1 || is_container_removed; }

# Podman's monitor process stays in the caller's control group, so a scope keeps it out of the SSM agent's.
container_start() {
  local scope=()
  if [ "$engine" = podman ] && [ -d "$root/run/systemd/system" ]; then scope=(systemd-run --quiet --scope); fi
  timeout -s KILL 15 setsid -w ${scope[@]+"${scope[@]}"} "$engine" start "$container" </dev/null >/dev/null 2>&1 9>&-
}

container_output() { ask_engine logs --since "$1" --tail 50000 "$container" 2>/dev/null; }
