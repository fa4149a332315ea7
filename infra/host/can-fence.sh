# Prints whether a method of fence-peer.sh works on this host: yes, no, or nothing if unknown.
can_refuse() {
  if ! command -v ip >/dev/null; then echo no; return; fi
  if command -v nft >/dev/null || command -v iptables >/dev/null; then echo yes; return; fi
  kernel=$({ zcat /proc/config.gz || cat "/boot/config-$(uname -r)"; } 2>/dev/null)
  case $kernel in '') ;; *CONFIG_INET_DIAG_DESTROY=y*) echo yes ;; *) echo no ;; esac
}
