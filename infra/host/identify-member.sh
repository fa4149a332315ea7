# Supplies the parameters of read-member.sh for `quorate audit --group`, which has no fleets file to take them from. It runs after
# find-member.sh, whose variables the caller sets, and `cluster`: the cluster name, or nothing to search for it.
#
# The cluster name is never printed, because it is all that a client needs to log in.

log_in() { # cluster
  authenticate "$(address_of "$port")" "$port" "$1" || return 1
  echo "cluster=$1"
  version_in_login
}

identify() {
  set +u
  SSM_Service=none
  choose_member || finish 22 'failed: this host runs several Hazelcast members'
  printf 'port=%s\nservice=%s\n' "$port" "${unit:-none}"
  [ -n "$cluster" ] && (log_in "$cluster") 2>/dev/null && return
  try_cluster_names log_in || [ -z "$logged_version" ] || echo "version=$logged_version"
}

require_sight
identity=$(identify) || finish 22 "$identity"
identified() { echo "$identity" | sed -n "s/^$1=//p"; }
SSM_Port=$(identified port)
SSM_Service=$(identified service)
SSM_Cluster=$(identified cluster | grep -xE '[A-Za-z0-9][A-Za-z0-9:_.@-]*' || echo dev)
echo "$identity" | grep -v '^cluster='
