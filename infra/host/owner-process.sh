# The owner `process`: a member that a script has started, and that nothing supervises. See owner.sh.

process_name() { echo "the process of port $SSM_Port"; }

# Only a process's parent learns how it ended, so a crash looks the same as a stop.
process_state() { if [ -n "$pids" ]; then echo running; else echo unknown; fi; }

process_restarts() { :; }

process_last_start() { :; }

process_kill() { kill_pids; }

process_stop() {
  local each
  for each in $pids; do
    if [ "$each" -gt 1 ] && is_running "$each"; then kill -TERM "$each" 2>/dev/null; fi
  done
  return 0
}

# A process in another pid namespace is in a container that no engine has listed.
process_keep_down() { [ -z "$is_contained" ]; }

# The script that started the member is not known.
process_start() { return 1; }

process_output() { :; }
