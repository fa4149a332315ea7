# How a host blocks and unblocks a peer (`address`, of instance `peer_id`). This script also runs alone when the fence expires.

# Marks our routes, along with the metric. No routing daemon uses this number (iproute2, rt_protos).
mark='proto 77 metric 1'

# ------------------------------------------------------------------------------------------------ block, unblock

list_route() { in_namespace "$1" ip route show "$address/32" $mark 2>/dev/null; }

nft_table() { echo "quorate_$peer_id" | tr .- __; }

# The comment distinguishes our rule from another program's.
iptables_rule() { # inode, command
  in_namespace "$1" iptables -w 2 "$2" OUTPUT -p tcp -d "$address/32" -m comment --comment "quorate $peer_id" \
    -j REJECT --reject-with tcp-reset 2>/dev/null
}

block() { # inode, way
  case $2 in
    route)
      [ -n "$(list_route "$1")" ] || in_namespace "$1" ip route add prohibit "$address/32" $mark 2>/dev/null
      ;;
    nft)
      # One idempotent transaction. The rules go through a pipe, because bash before 5.1 writes a here-document to /tmp, which may
      # be full.
      table="ip $(nft_table)"
      printf '%s\n' "add table $table" "delete table $table" "add table $table" \
        "add chain $table output { type filter hook output priority -1; }" \
        "add rule $table output ip daddr $address ip protocol tcp reject with tcp reset" |
        in_namespace "$1" nft -f - 2>/dev/null
      ;;
    # In OUTPUT only: a rule in INPUT would swallow the resets that this one sends to the local socket.
    iptables) iptables_rule "$1" -C || iptables_rule "$1" -I ;;
  esac
}

# Removes all of our rules, including duplicates.
unblock() { # inode
  for _ in 1 2 3 4 5 6 7 8 9; do
    in_namespace "$1" ip route del prohibit "$address/32" $mark 2>/dev/null || break
  done
  in_namespace "$1" nft delete table ip "$(nft_table)" 2>/dev/null
  for _ in 1 2 3 4 5 6 7 8 9; do iptables_rule "$1" -D || break; done
}

# Also true when another program holds the iptables lock (exit code 4), so that removal is retried.
is_blocked() { # inode
  if [ -n "$(list_route "$1")" ] || in_namespace "$1" nft list table ip "$(nft_table)" >/dev/null 2>&1; then return 0; fi
  iptables_rule "$1" -C
  case $? in 0 | 4) return 0 ;; *) return 1 ;; esac
}

# ----------------------------------------------------------------------------------------------------- expiry

# Time since boot, in ms: does not jump when the clock is set.
up_ms() {
  read -r up _ </proc/uptime
  echo $((10#${up/./} * 10))
}

# Waits until the fence expires, renewals included, and removes it. One waiter per peer is enough.
expire() { # record, lock
  here=$(own_namespace)
  spaces=$(all_namespaces)
  exec 8>"$1.waits"
  flock -w 5 8 || return 0
  while read -r until_ms address namespaces 2>/dev/null <"$1"; do
    left_ms=$((until_ms - $(up_ms)))
    # Short steps: the fence may be lifted or renewed at any time.
    if [ "$left_ms" -gt 2000 ]; then
      sleep 2
    elif [ "$left_ms" -gt 0 ]; then
      sleep "$(printf '%d.%03d' $((left_ms / 1000)) $((left_ms % 1000)))"
    else
      exec 9>"$2"
      flock -w 30 9
      # The fence may have been renewed during the wait.
      if read -r until_ms address namespaces 2>/dev/null <"$1" && [ "$until_ms" -le "$(up_ms)" ]; then remove_fence "$1"; fi
      exec 9>&-
    fi
  done
}

# The record is deleted last, so removal is retried while a rule may remain.
remove_fence() { # record
  still=
  for inode in $namespaces; do
    unblock "$inode"
    if is_blocked "$inode"; then still=yes; fi
  done
  if [ -n "$still" ]; then sleep 1; return 1; fi
  rm -f "$1"
}
