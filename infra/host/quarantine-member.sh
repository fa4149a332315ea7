# Quarantines the member on this host: suspends it and resets its connections, so that its peers drop it while it keeps its data.
# Also renews and releases that quarantine. Run by the SSM agent as root, after the scripts that quarantine-member.yml lists.
#
# Its own exit codes:
#
#   0 quarantined, or released   14 the process is newer than the command   20 not verified; the record stays, for a retry
#   22 cannot see which process listens   23 it is process 1   24 neither the member nor its owner was found
#   25 this host cannot quarantine, and nothing was changed   27 spared, with IfSilentAt (witness.sh)
#   30 something had resumed the process   31 the process has ended   32 a person has ended the quarantine

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_Mode+x}" ]; then export SSM_Mode="{{Mode}}"; fi
if [ -z "${SSM_InstanceId+x}" ]; then export SSM_InstanceId="{{InstanceId}}"; fi
if [ -z "${SSM_Fence+x}" ]; then export SSM_Fence="{{Fence}}"; fi
if [ -z "${SSM_NotAfter+x}" ]; then export SSM_NotAfter="{{NotAfter}}"; fi
if [ -z "${SSM_StartedBefore+x}" ]; then export SSM_StartedBefore="{{StartedBefore}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi
if [ -z "${SSM_Reached+x}" ]; then export SSM_Reached="{{Reached}}"; fi
if [ -z "${SSM_CaptureMs+x}" ]; then export SSM_CaptureMs="{{CaptureMs}}"; fi
if [ -z "${SSM_IfSilentAt+x}" ]; then export SSM_IfSilentAt="{{IfSilentAt}}"; fi
if [ -z "${SSM_SentAt+x}" ]; then export SSM_SentAt="{{SentAt}}"; fi

check_parameters() {
  require_numbers Fence NotAfter StartedBefore Port CaptureMs IfSilentAt SentAt
  require_unit
  case $SSM_Mode in begin | renew | release) ;; *) finish 10 'refused: Mode is not begin, renew or release' ;; esac
}

finish_ended() { finish 31 "ended: the member's process no longer runs, fence $fence"; }

# ---------------------------------------------------------------------------------------------------- holding

# A process that is frozen, traced or waiting for a disk takes SIGSTOP before it runs again. That is signal 19, or bit 18 of the mask.
is_suspended() {
  local each
  for each in $(survivors "$members"); do
    grep -qsE '^(State:.T|ShdPnd:.*[4-7c-f]....$)' "/proc/$each/task/"*/status || return 1
  done
}

is_isolated() { is_suspended && [ -z "$(open_connections "$(survivors "$held")")" ]; }

# Every step can be repeated. The peers come first, because users wait for them.
hold() {
  signal_held STOP
  add_rules || finish 20 "failed: the member is suspended, but $firewall has refused its rules, fence $fence"
  reset_connections "$(survivors "$held")"
  caveat=
  arm_guard || caveat='; systemd took no guard, so a stop may resume it'
  deadline_ms=$(($(now_ms) + 2000))
  until is_isolated; do
    # A slow host may use up the time in one round, so the check is repeated after the reset.
    reset_connections "$(survivors "$held")"
    sleep 0.05
    if is_isolated; then break; fi
    if [ "$(now_ms)" -ge "$deadline_ms" ]; then
      is_suspended || finish 20 "failed: the member is not suspended, fence $fence"
      finish 20 'failed: the member is suspended, but ss -K resets nothing: use a kernel with CONFIG_INET_DIAG_DESTROY'
    fi
  done
  if has_ended; then end_quarantine; finish_ended; fi
  told="pid $(echo $(survivors "$members")), fence $fence$caveat"
}

# -------------------------------------------------------------------------------------------------- beginning

# Sets `held` and `members`. Behind a proxy, the JVM may be a child of the unit's main process.
choose_processes() {
  local each jvms=
  for each in $(printf '%s\n' $pids $([ "$owner" != unit ] || children_of "$unit_main") | sort -un); do
    if is_jvm "$each"; then jvms="$jvms $each"; fi
  done
  [ -n "$jvms" ] || jvms=$listeners
  [ -n "$jvms" ] || jvms=$pids
  members=$(identities $jvms)
  held=$(identities $(printf '%s\n' $pids $jvms | sort -un))
}

# The record comes before any change, in case this script dies halfway.
prepare() {
  recall_port
  require_member
  refuse_newer_processes
  [ -n "$told" ] || finish_ended
  record_owner
  choose_processes
  namespace=$(stat -Lc %i "/proc/${members%%/*}/ns/net" 2>/dev/null) || finish_ended
  find_ports "$(survivors "$held")"
  can_reset || finish 25 'failed: this host cannot quarantine: ss -K needs a kernel with CONFIG_INET_DIAG_DESTROY'
  choose_firewall || finish 25 'failed: this host cannot quarantine: install nftables or iptables'
  find_units "$(survivors "$held")"
  guard=quorate-quarantine-$BASHPID.service
  # A suspended JVM writes no thread dump. The kill has the same fencing token, and so reports these files.
  if [ "$((10#$SSM_IfSilentAt))" -gt 0 ]; then
    # The witness takes the lock again after its wait. The member has had its whole tolerance by then.
    exec 9>&-
    SSM_EvenIfBusy=yes witness
  else
    capture_within
    refuse_late
  fi
  write_quarantine || finish 15 'refused: cannot record the quarantine: free space in /run'
  remember_process
}

# ------------------------------------------------------------------------------------------- without a record

boot_id() { cat /proc/sys/kernel/random/boot_id; }

# This outlives the record and a reboot, to tell a released process from a new one.
remember_process() {
  local folder
  folder=$(writable_folder "$root/var/lib/quorate" "$root/run/quorate") && echo "$(boot_id) $members" >"$folder/last-quarantine"
} 2>/dev/null

# A host that remembers no quarantine goes by the age of its member. In doubt the process runs, because its end would cost the data.
runs_unrecorded() {
  local folder boot
  for folder in "$root/run/quorate" "$root/var/lib/quorate"; do
    read -r boot members 2>/dev/null <"$folder/last-quarantine" || continue
    [ "$boot" = "$(boot_id)" ] && ! has_ended
    return
  done
  require_sight
  recall_port
  find_member
  [ -z "$unseen" ] || finish 22 "failed: $unseen"
  [ -n "$pids" ] && { [ "$SSM_Mode" = release ] || (refuse_newer_processes) >/dev/null; }
}

check_parameters
refuse_late
refuse_other_host
take_lock lock
refuse_older_fence "$SSM_InstanceId"

if has_quarantine; then
  . "$record_folder/quarantine"
  if has_ended; then
    end_quarantine
    [ "$SSM_Mode" = begin ] || finish_ended
  fi
elif [ "$SSM_Mode" != begin ]; then
  runs_unrecorded || finish_ended
  [ "$SSM_Mode" = release ] || finish 32 "lifted: the member runs, and this host has no quarantine, fence $fence"
  finish 0 "already released, fence $fence"
fi
case $SSM_Mode in
  begin)
    has_quarantine || prepare
    hold
    finish 0 "quarantined $told"
    ;;
  renew)
    if is_suspended; then hold; finish 0 "still quarantined $told"; fi
    hold
    finish 30 "resumed: something had resumed the member; suspended again $told"
    ;;
  release)
    end_quarantine
    finish 0 "released pid $(echo $(survivors "$members")), fence $fence"
    ;;
esac
