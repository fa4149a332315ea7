# What a quarantine needs of a host.

has_firewall_tool() { command -v nft >/dev/null || command -v iptables >/dev/null; }

# A firewall rule resets a connection only when the peer sends something. A peer that has dropped the member keeps one on which it
# sends nothing, and stays in a busy loop until `ss -K` ends that (measured). A kernel whose settings cannot be read gets its try.
can_reset() {
  local kernel
  ss --help 2>&1 | grep -q -e --kill || return 1
  kernel=$({ zcat /proc/config.gz || cat "/boot/config-$(uname -r)"; } 2>/dev/null)
  case $kernel in '' | *CONFIG_INET_DIAG_DESTROY=y*) ;; *) return 1 ;; esac
}
