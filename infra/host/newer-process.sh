# A kill or a quarantine is meant for the process that misbehaved, and spares one that started after StartedBefore.

started_at_ms() {
  age=$(age_ms "$1") || return 1
  echo $(($(now_ms) - age))
}

told='' separator=''

# Sets `told` to the processes, for a message. It stays empty if none runs.
refuse_newer_processes() {
  for pid in $pids; do
    [ "$pid" -gt 1 ] || finish 23 'refused: it is process 1 of this host'
    started=$(started_at_ms "$pid") || continue
    newer_ms=$((started - 10#$SSM_StartedBefore))
    if [ "$newer_ms" -gt 0 ]; then
      finish 14 "refused: pid $pid started $newer_ms ms after the member misbehaved, it is another process"
    fi
    told="$told$separator$pid (started $(date -u -d "@$((started / 1000))" +%FT%TZ))"
    separator=', '
  done
}
