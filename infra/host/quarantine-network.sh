# Makes a suspended member look dead on the network. All of this happens in its network namespace, `namespace`.
#
#   own_ports   the ports on which it listens. With advanced-network, the peers use another one than member.port.
#   peer_ports  the ports at which it would reach its peers, if something resumed it
#   firewall    nft or iptables

# Prints the lines of `ss` about the sockets of the processes.
sockets_of() { # pids, options
  local wanted_pids
  wanted_pids=$(echo $1 | tr ' ' '|')
  shift
  in_namespace "$namespace" ss -np "$@" 2>/dev/null | grep -E "pid=($wanted_pids),fd="
}

# Other programs share peer_ports, so it has only Hazelcast's: a port such as 443 would cut off the SSM agent.
find_ports() { # pids
  local listened
  listened=$(sockets_of "$1" -lt | awk '{ sub(/.*:/, "", $4); print $4 + 0 }')
  own_ports=$(printf '%s\n' "$((10#$SSM_Port))" $listened | sort -un | xargs)
  peer_ports=$({ echo "$((10#$SSM_Port))"; echo "$listened" | grep -x '57[0-9][0-9]'; } | sort -un | xargs)
}

# ------------------------------------------------------------------------------------------------------ rules

# The rules let resets pass, or they would swallow those that they send to a client on this host.
nft_rules() { # options
  local table='ip quorate_quarantine' reset='tcp flags & rst == 0 reject with tcp reset'
  printf '%s\n' "add table $table" "delete table $table" "add table $table" \
    "add chain $table input { type filter hook input priority -1; }" \
    "add rule $table input tcp dport { ${own_ports// /, } } $reset" \
    "add rule $table input tcp sport { ${peer_ports// /, } } $reset" |
    in_namespace "$namespace" nft "$@" -f - 2>/dev/null
}

iptables_reset() { # command, --dport or --sport, port
  in_namespace "$namespace" iptables -w 2 "$1" INPUT -p tcp "$2" "$3" --tcp-flags RST NONE \
    -m comment --comment 'quorate quarantine' -j REJECT --reject-with tcp-reset 2>/dev/null
}

each_iptables_rule() { # function
  local port
  for port in $own_ports; do "$1" --dport "$port" || return 1; done
  for port in $peer_ports; do "$1" --sport "$port" || return 1; done
}

add_iptables_rule() { iptables_reset -C "$@" || iptables_reset -I "$@"; }

# Exit code 4 means that another program holds the lock of iptables.
delete_iptables_rule() {
  for _ in 1 2 3 4 5 6 7 8 9; do iptables_reset -D "$@" || break; done
  iptables_reset -C "$@"
  case $? in 0 | 4) return 1 ;; esac
}

# Sets `firewall` to a tool whose rules the kernel accepts. iptables has no dry run, so it gets a rule for port 0, which no packet has.
choose_firewall() {
  firewall=nft
  nft_rules --check && return 0
  firewall=iptables
  iptables_reset -I --dport 0 && delete_iptables_rule --dport 0
}

add_rules() { if [ "$firewall" = nft ]; then nft_rules; else each_iptables_rule add_iptables_rule; fi; }

# Fails if a rule remains.
delete_rules() {
  if [ "$firewall" = iptables ]; then each_iptables_rule delete_iptables_rule; return; fi
  in_namespace "$namespace" nft delete table ip quorate_quarantine 2>/dev/null
  ! in_namespace "$namespace" nft list table ip quorate_quarantine >/dev/null 2>&1
}

# ------------------------------------------------------------------------------------------------ connections

# Prints the two ends of each open connection of the processes. One that waits to be accepted has no process, only a port.
open_connections() { # pids
  local states=(state established state syn-sent state close-wait) port
  {
    sockets_of "$1" -t "${states[@]}"
    for port in $own_ports; do in_namespace "$namespace" ss -nt "${states[@]}" "sport = :$port" 2>/dev/null | sed 1d; done
  } | awk '{ gsub(/%[^:]*/, ""); print $4, $5 }' | sort -u
}

# As after a kill, this includes the connections to a database, whose locks would otherwise be held for as long as the quarantine.
reset_connections() { # pids
  local filter
  open_connections "$1" | awk '{ printf "%s( src %s and dst %s )", NR % 50 == 1 ? "" : " or ", $1, $2 } NR % 50 == 0 { print "" } END { print "" }' |
    while read -r filter; do
      [ -z "$filter" ] || in_namespace "$namespace" ss -Knt state connected "$filter" >/dev/null 2>&1
    done
}
