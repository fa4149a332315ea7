# Blocks or unblocks peers of this host's member, and verifies the result. Run by the SSM agent as root on the majority's
# hosts, after the scripts that fence-peer.yml lists, when the victim's host does not execute commands.
#
# Its own exit codes:
#
#   0 fenced, or lifted   14 protected address   17 more than a minority would be fenced
#   20 not verified, and rolled back   21 the fence would not expire automatically
#   22 ip (iproute2) is missing   23 part of the fence remains

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_Action+x}" ]; then export SSM_Action="{{Action}}"; fi
if [ -z "${SSM_Hosts+x}" ]; then export SSM_Hosts="{{Hosts}}"; fi
if [ -z "${SSM_PeerId+x}" ]; then export SSM_PeerId="{{PeerId}}"; fi
if [ -z "${SSM_PeerAddress+x}" ]; then export SSM_PeerAddress="{{PeerAddress}}"; fi
if [ -z "${SSM_OtherAddresses+x}" ]; then export SSM_OtherAddresses="{{OtherAddresses}}"; fi
if [ -z "${SSM_MorePeers+x}" ]; then export SSM_MorePeers="{{MorePeers}}"; fi
if [ -z "${SSM_Fence+x}" ]; then export SSM_Fence="{{Fence}}"; fi
if [ -z "${SSM_NotAfter+x}" ]; then export SSM_NotAfter="{{NotAfter}}"; fi
if [ -z "${SSM_Until+x}" ]; then export SSM_Until="{{Until}}"; fi
if [ -z "${SSM_Seats+x}" ]; then export SSM_Seats="{{Seats}}"; fi
if [ -z "${SSM_Networks+x}" ]; then export SSM_Networks="{{Networks}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi

# Caps the requested duration, so a forgotten fence expires.
longest_ms=600000
# How many peers are handled at once. More could use up the time for their proofs on a host with two cores.
peers_at_once=8

# --------------------------------------------------------------------------------------------------- refusals

number_of() { # dotted quad
  octet='(0|[1-9][0-9]{0,2})'
  [[ $1 =~ ^$octet\.$octet\.$octet\.$octet$ ]] || return 1
  sum=0
  for part in "${BASH_REMATCH[@]}"; do
    [ "$part" != "$1" ] || continue
    [ "$part" -le 255 ] || return 1
    sum=$((sum * 256 + part))
  done
  echo "$sum"
}

is_inside() { # number, block
  base=$(number_of "${2%/*}") || return 1
  shift_by=$((32 - 10#${2#*/}))
  [ "$(($1 >> shift_by))" -eq "$((base >> shift_by))" ]
}

check_parameters() {
  command -v ip >/dev/null || finish 22 'failed: this host has no ip (iproute2) to look with'
  require_numbers Fence NotAfter Until Seats Port
  require_unit
  case $SSM_Action in fence | lift) ;; *) finish 10 'refused: Action is neither fence nor lift' ;; esac
  id='i-[0-9a-f]{8,17}'
  [[ $SSM_PeerId =~ ^$id$ ]] || finish 10 'refused: PeerId is not an instance id'
  [[ $SSM_Hosts =~ ^$id(,$id)*$ ]] || finish 10 'refused: Hosts are not instance ids'
  [[ $SSM_Networks =~ ^[0-9./]+(,[0-9./]+)*$ ]] || finish 10 'refused: Networks are not blocks of addresses'
  for block in ${SSM_Networks//,/ }; do
    [[ $block =~ /([0-9]|[12][0-9]|3[0-2])$ ]] && number_of "${block%/*}" >/dev/null ||
      finish 10 'refused: Networks are not blocks of addresses'
  done
  number_of "$SSM_PeerAddress" >/dev/null || finish 10 'refused: PeerAddress is not an IPv4 address'
  [ "$SSM_OtherAddresses" != none ] || SSM_OtherAddresses=
  [[ $SSM_OtherAddresses =~ ^([0-9.]+(,[0-9.]+)*)?$ ]] || finish 10 'refused: OtherAddresses are not IPv4 addresses'
  for other in ${SSM_OtherAddresses//,/ }; do
    number_of "$other" >/dev/null || finish 10 'refused: OtherAddresses are not IPv4 addresses'
  done
}

# Each address of the peer has its own rules, record and expiry.
about() { # address
  address=$1
  peer=$(number_of "$address")
  peer_id=$SSM_PeerId
  [ "$address" = "$SSM_PeerAddress" ] || peer_id=$SSM_PeerId.$address
  record=$fences/$peer_id
  namespaces=$(find_namespaces)
}

refuse_unless_meant() {
  own=$(own_id)
  case ,$SSM_Hosts, in *",$own,"*) ;; *) finish 12 "refused: this host is $own, not one of $SSM_Hosts" ;; esac
  [ "$own" != "$SSM_PeerId" ] || finish 12 "refused: this host is $own, the peer itself"
}

# Refuses addresses that the host depends on or that are outside the fleet.
refuse_address() {
  for block in 0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 224.0.0.0/3; do
    if is_inside "$peer" "$block"; then finish 14 "refused: $address is in $block, where no peer is"; fi
  done
  # The peer's other addresses may be public.
  foreign=yes
  [ "$address" = "$SSM_PeerAddress" ] || foreign=no
  for block in ${SSM_Networks//,/ }; do
    if is_inside "$peer" "$block"; then foreign=no; fi
  done
  [ "$foreign" = no ] || finish 14 "refused: $address is not in the fleet's networks"
  for inode in $here $namespaces; do
    if in_namespace "$inode" ip -4 -o addr show | grep -qF " $address/"; then
      finish 14 "refused: $address is this host's own"
    fi
    if in_namespace "$inode" ip -4 route show table all | grep -qE "via ${address//./\\.}( |\$)"; then
      finish 14 "refused: $address is a gateway"
    fi
  done
  # systemd-resolved lists the real name servers in its own file.
  if cat "$root/etc/resolv.conf" "$root/run/systemd/resolve/resolv.conf" 2>/dev/null |
    grep -qE "^nameserver +${address//./\\.} *\$"; then
    finish 14 "refused: $address is a resolver"
  fi
}

# A host that blocks half of the fleet would cut itself off.
refuse_majority() {
  others=0
  for other in "$fences"/i-*; do
    case ${other##*/} in *.*) continue ;; esac
    case /$peers in *"/${other##*/},"*) continue ;; esac
    read -r until_ms _ 2>/dev/null <"$other" || continue
    left_ms=$((until_ms - $(up_ms)))
    # An expiry beyond the maximum duration dates from before a reboot.
    if [ "$left_ms" -gt 0 ] && [ "$left_ms" -le "$longest_ms" ]; then others=$((others + 1)); fi
  done
  minority=$(((10#$SSM_Seats - 1) / 2))
  if [ "$((others + peer_count))" -gt "$minority" ]; then
    [ "$peer_count" -eq 1 ] && more='one more is' || more="$peer_count more are"
    finish 17 "refused: with $others fenced already, $more no minority of $((10#$SSM_Seats))"
  fi
}

# A renewal sent before the lift but delivered after it must not restore the fence.
refuse_lifted() {
  read -r lifted not_after_ms 2>/dev/null <"$record.lifted" || return 0
  if [ "$lifted" = "$fence" ] && [ "$((10#$SSM_NotAfter))" -lt "$not_after_ms" ]; then
    finish 13 "refused: fence $fence was lifted by a later order"
  fi
}

# ------------------------------------------------------------------------------------------------------ where

# Prints established and pending connections to the peer in a network namespace, one per line. In the kernel's table addresses are
# hexadecimal, last octet first; a JVM's may be in IPv6 form.
connections() { # inode
  in_namespace "$1" sh -c 'cat /proc/net/tcp && { cat /proc/net/tcp6 2>/dev/null || :; }' 2>/dev/null |
    awk -v peer="$(printf '%02X%02X%02X%02X' $((peer & 255)) $((peer >> 8 & 255)) $((peer >> 16 & 255)) $((peer >> 24)))" '
      { split($3, remote, ":") }
      ($4 == "01" || $4 == "02") && (remote[1] == peer || remote[1] == "0000000000000000FFFF0000" peer) { print $2, $3 }'
}

# The member's network namespaces (a container may have its own): that of its unit's main process and, with a container engine,
# every other one that is connected to the peer.
find_namespaces() {
  main=$(timeout 3 systemctl show -p MainPID "$SSM_Service" 2>/dev/null) || main=
  main=${main#MainPID=}
  {
    is_number "$main" && [ "$main" -gt 1 ] && stat -Lc %i "/proc/$main/ns/net" 2>/dev/null || echo "$here"
    echo "$spaces" | while read -r inode _; do
      if [ -n "$(connections "$inode")" ]; then echo "$inode"; fi
    done
  } | sort -u
}

connections_left() {
  for inode in $namespaces; do connections "$inode"; done
}

# ------------------------------------------------------------------------------------------------------ fence

# Fails if the kernel cannot reset connections: without CONFIG_INET_DIAG_DESTROY, ss reports no error.
reset_connections() {
  before=$(connections_left)
  for inode in $namespaces; do in_namespace "$inode" ss -K -t dst "$address" >/dev/null 2>&1 || return 1; done
  [ -z "$before" ] || [ "$(connections_left)" != "$before" ]
}

# Verifies that a new connection fails at once, and so locally: a host that is gone or hung cannot respond in time.
is_refused() { # inode
  said=$(in_namespace "$1" timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$address" "$((10#$SSM_Port))" 2>&1) && return 1
  [ $? -ne 124 ] && [[ $said =~ refused|denied|unreachable|'No route' ]]
}

prove() { # how long to wait for it, in ms
  deadline_ms=$(($(now_ms) + $1))
  clean=0
  while :; do
    if [ -n "$(connections_left)" ]; then
      clean=0
      reset_connections
    else
      clean=$((clean + 1))
    fi
    # Twice: a pending connection may have completed meanwhile.
    if [ "$clean" -ge 2 ]; then
      for inode in $namespaces; do is_refused "$inode" || return 1; done
      return 0
    fi
    [ "$(now_ms)" -lt "$deadline_ms" ] || return 1
    sleep 0.1
  done
}

# Also covers replies from each of this host's addresses: with several network interfaces, rules may send them through another
# routing table.
route_holds() { # inode
  in_namespace "$1" ip -4 -o addr show | awk '$2 != "lo" { sub("/.*", "", $4); print $4 }' | while read -r own; do
    if in_namespace "$1" ip route get "$address" from "$own" >/dev/null 2>&1; then return 1; fi
  done
}

try() { # way
  for inode in $namespaces; do
    block "$inode" "$1" || return 1
    if [ "$1" = route ]; then route_holds "$inode" || return 1; fi
  done
  if reset_connections; then prove 2000; return; fi
  # A prohibited route resets no connection. A rule does so with the next packet; heartbeats are sent every 5 s.
  [ "$1" != route ] && prove 6000
}

# Writes the removal as a standalone script, because this file is deleted after the agent has run it.
arm_expiry() {
  {
    declare -f own_namespace all_namespaces way_into in_namespace list_route nft_table iptables_rule unblock is_blocked \
      up_ms expire remove_fence
    declare -p PATH LC_ALL mark peer_id
    printf 'expire %q %q\n' "$record" "$lock_folder/fence-lock"
  } >"$record.expire.new" && mv "$record.expire.new" "$record.expire" || return 1
  # A systemd timer outlives even the waiting process below, which is the fallback without systemd.
  if [ -d "$root/run/systemd/system" ] && timeout 3 systemd-run --quiet --unit "quorate-fence-$peer_id-$BASHPID" \
    --on-active "$(((until_ms - $(up_ms) + 999) / 1000))s" --timer-property AccuracySec=1s \
    /bin/bash "$record.expire" >/dev/null 2>&1 9>&-; then
    return 0
  fi
  (
    for fd in /proc/"$BASHPID"/fd/*; do
      fd=${fd##*/}
      if [ "$fd" -gt 2 ]; then eval "exec $fd>&-"; fi
    done
    exec setsid /bin/bash "$record.expire" </dev/null >/dev/null 2>&1
  ) &
  # Waits until that process holds its lock.
  for _ in {1..40}; do
    flock -n "$record.waits" true 9>&- || return 0
    sleep 0.05
  done
  return 1
}

# Records the expiry before any change, in case this script dies halfway.
remember() {
  ahead_ms=$((10#$SSM_Until - $(now_ms)))
  [ "$ahead_ms" -gt 0 ] || finish 11 "refused: the fence was over $(((999 - ahead_ms) / 1000)) s ago"
  [ "$ahead_ms" -le "$longest_ms" ] || ahead_ms=$longest_ms
  wanted_ms=$(($(up_ms) + ahead_ms))
  if read -r until_ms known_address known_namespaces 2>/dev/null <"$record"; then
    # The same eviction means the same instance, whose address EC2 does not change.
    [ "$known_address" = "$address" ] || finish 14 "refused: $peer_id is fenced as $known_address, not $address"
    namespaces=$(printf '%s\n' $namespaces $known_namespaces | sort -u)
    [ "$until_ms" -gt "$wanted_ms" ] || until_ms=$wanted_ms
  else
    until_ms=$wanted_ms
  fi
  echo "$until_ms $address $(echo $namespaces)" >"$record.new" && mv "$record.new" "$record" ||
    finish 15 'refused: cannot remember the fence'
}

fence() {
  refuse_lifted
  refuse_address
  refuse_majority
  remember
  if ! arm_expiry; then
    is_fenced_already || rm -f "$record"
    finish 21 'refused: the fence would not expire by itself'
  fi
  told="$address ($peer_id) until $(date -u -d "@$((($(now_ms) + until_ms - $(up_ms)) / 1000))" +%FT%TZ), fence $fence"
  if is_fenced_already && prove 1000; then finish 0 "still fenced $told"; fi
  for way in route nft iptables; do
    if try "$way"; then finish 0 "fenced $told, by $way"; fi
    for inode in $namespaces; do unblock "$inode"; done
  done
  remove_fence "$record" || finish 23 "failed: something of the fence of $address is left, fence $fence"
  finish 20 "failed: connections to $address could not be refused, nothing is left of the try, fence $fence"
}

is_fenced_already() {
  for inode in $namespaces; do is_blocked "$inode" || return 1; done
}

lift() {
  echo "$fence $((10#$SSM_NotAfter))" >"$record.lifted"
  lift_others ''
  was=no
  if read -r _ address known_namespaces 2>/dev/null <"$record"; then
    was=yes
    namespaces=$known_namespaces
  fi
  # Tries a second time: another program may hold the lock of iptables.
  remove_fence "$record" || remove_fence "$record" ||
    finish 23 "failed: something of the fence of $address is left, fence $fence"
  if [ "$was" = no ]; then finish 0 "was not fenced: $address ($peer_id), fence $fence"; fi
  finish 0 "lifted $address ($peer_id), fence $fence"
}

# Lifts the fences of the peer's other addresses, except the given ones.
lift_others() { # addresses
  for known in "$fences/$SSM_PeerId".*[0-9]; do
    case ,$1, in *",${known#"$fences/$SSM_PeerId."},"*) continue ;; esac
    (
      peer_id=${known##*/}
      read -r _ address namespaces 2>/dev/null <"$known" || exit 0
      remove_fence "$known" || remove_fence "$known"
    ) || finish 23 "failed: something of the fence of ${known##*/} is left, fence $fence"
  done
}

# Fences all of the peer's addresses or none: its member would use a remaining one.
fence_all() {
  refuse_lifted
  # An address may have been reassigned.
  lift_others "$SSM_OtherAddresses"
  for other in ${SSM_OtherAddresses//,/ }; do
    said=$(about "$other" && fence) && continue
    code=$?
    (lift_others '')
    finish "$code" "$said"
  done
  [ -n "$SSM_OtherAddresses" ] || fence
  (fence) && exit
  code=$?
  (lift_others '') >/dev/null
  exit "$code"
}

# ------------------------------------------------------------------------------------------------------ peers

# Sets the parameters of one peer from an entry of MorePeers.
select_peer() { # id,fence,address,other addresses
  [[ $1 =~ ^([^,]*),([^,]*),([^,]*),?(.*)$ ]] || finish 10 'refused: MorePeers are not peers'
  SSM_PeerId=${BASH_REMATCH[1]}
  SSM_Fence=${BASH_REMATCH[2]}
  SSM_PeerAddress=${BASH_REMATCH[3]}
  SSM_OtherAddresses=${BASH_REMATCH[4]}
}

handle_peer() {
  refuse_older_fence "$SSM_PeerId"
  about "$SSM_PeerAddress"
  if [ "$SSM_Action" = fence ]; then fence_all; fi
  lift
}

# Prints the fence number, the exit code and the result for each peer. A peer that fails does not hold up the others.
handle_peers() {
  started=0
  for each in ${peers//\// }; do
    (
      select_peer "$each"
      said=$(handle_peer)
      echo "$SSM_Fence $? ${said##*$'\n'}"
    ) &
    started=$((started + 1))
    [ "$((started % peers_at_once))" -ne 0 ] || wait
  done
  wait
}

# Prints the fence numbers of the peers that have failed or have no result, each after a space.
failed_fences() { # results
  for each in ${peers//\// }; do
    select_peer "$each"
    case $'\n'$1 in *$'\n'"$SSM_Fence 0 "*) ;; *) printf ' %s' "$SSM_Fence" ;; esac
  done
}

check_parameters
refuse_late
refuse_unless_meant
peers=$SSM_PeerId,$SSM_Fence,$SSM_PeerAddress,$SSM_OtherAddresses
peer_count=1
if [ "$SSM_MorePeers" != none ]; then
  [[ $SSM_MorePeers =~ ^[-0-9a-fi.,/]+$ ]] || finish 10 'refused: MorePeers are not peers'
  for each in ${SSM_MorePeers//\// }; do
    (select_peer "$each" && check_parameters && refuse_unless_meant) || exit
    peers=$peers/$each
    peer_count=$((peer_count + 1))
  done
fi
take_lock fence-lock

# A reboot clears /run, as it clears the fences.
fences=$(writable_folder "$root/run/quorate/fences" "$root/var/lib/quorate/fences") ||
  finish 15 'refused: cannot remember the fence, no folder is writable'
if [ "$peer_count" -eq 1 ]; then handle_peer; fi

results=$(handle_peers)
done_count=$(echo "$results" | grep -c '^[0-9]* 0 ')
[ "$SSM_Action" = fence ] && verb=fenced || verb=lifted
if [ "$done_count" -eq "$peer_count" ]; then finish 0 "$verb $peer_count peers"; fi
failure=$(echo "$results" | cut -d ' ' -f 2- | grep -v -m 1 '^0 ') || failure='20 failed: a peer has no result'
# The controller reads this list to judge each fence separately (src/core/remediation/operations/fence.ts).
[ "$done_count" -eq 0 ] && failed= || failed="; failed fences:$(failed_fences "$results")"
finish "${failure%% *}" "${failure#* } ($done_count of $peer_count peers $verb$failed)"
