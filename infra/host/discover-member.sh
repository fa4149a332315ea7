# Finds the Hazelcast member on this host for `quorate init`, prints one `name=value` a line, and changes nothing. It runs as root through
# AWS-RunShellScript, because Quorate's own documents are not deployed yet. It connects only to ports of the member's JVM.
#
# The caller prepends the scripts that it needs from infra/host/, and sets these variables:
#   peers      the addresses of the group's other instances
#   endpoints  PROTOCOL:PORT of the load balancer's health check, and of its traffic
#   path       the health check's path, or nothing
#   wanted     the port of the member to describe, or nothing
#   counts     `yes` to count the entries of each map, or nothing
#
# With several members it prints only `member=PORT OWNER` for each, so that the caller can ask the user to choose.
#
# Command lines, environments and logs may hold secrets. Only a cluster name and a version are printed from them.
set +u
SSM_Service=none

# -------------------------------------------------------------------------------------------------- the member

# Prints a map's number of entries (Map.Size). Every member takes part, so the request fails while one of them hangs.
size_of() { # name
  {
    request 0xC000 16 0x012A00
    frame 0x2000 "$1"
  } >&3
  # A size is a single frame, and an error has several.
  next_frame && ((is_last > 0)) || return 1
  set -- $(content | od -An -v -tu1 -j13 -N4)
  [ $# -eq 4 ] && echo $(($1 + ($2 << 8) + ($3 << 16) + ($4 << 24)))
}

# Reads one name a line, and prints `map=SIZE NAME`, with `?` for an unknown size. Counting ends after 15 s, because init
# waits 45 s for the whole script. It also ends at a failure, whose late response would be taken for the next map's.
tell_maps() {
  until_s=$((SECONDS + 15))
  while IFS= read -r map; do
    entries=
    # A name with `?` had characters that `frames` replaced, and a request for it would create a map.
    case $map in '') continue ;; __* | *\?*) ;; *)
      if [ -n "$counts" ] && ((SECONDS < until_s)); then entries=$(size_of "$map") || counts=; fi
      ;;
    esac
    echo "map=${entries:-?} $map"
  done
}

# Fails unless the member admits a client with this cluster name.
ask_member() { # cluster
  authenticate "$(address_of "$port")" "$port" "$1" || return 1
  echo "cluster=$1"
  version_in_login
  # Client.GetDistributedObjects lists a service and a name for each object.
  request 0xE000 16 0x000800 >&3
  next_frame && content >/dev/null || return 0
  maps=$(frames | sed -n '/^hz:impl:mapService$/ { n; p; }')
  # SSM keeps 2,500 characters, so the largest maps come first.
  echo "$maps" | tell_maps | sort -s -t= -k2,2nr
  return 0
}

tell_member() {
  try_cluster_names ask_member && return
  [ -z "$logged_name" ] || printf 'cluster=%s\nversion=%s\n' "$logged_name" "$logged_version"
}

# --------------------------------------------------------------------------------------------- the application

# Prints the body and, on the last line, the status.
get() { # PROTOCOL:PORT, path
  address=$(address_of "${1#*:}") || return 1
  curl -sk --noproxy '*' --max-time 2 -w '\n%{http_code}' "${1%:*}://$address:${1#*:}$2"
}

tell_health() {
  for endpoint in $endpoints; do
    for each in $path /actuator/health /health; do
      case $(get "$endpoint" "$each" | tail -n 1) in 2??) echo "health=$endpoint$each" && return ;; esac
    done
  done
}

has_metrics() { # format, path, pattern of its page
  get "$endpoint" "$2" | grep -q "$3" && echo "metrics=$1:${endpoint#*:}$2"
}

# The probers read metrics over HTTP only. 9404 is the usual port of the JMX exporter, 9464 of OpenTelemetry, 8778 of Jolokia.
tell_metrics() {
  # Actuator is below the application's context path, if it has one.
  case $path in */actuator/*) actuator=${path%/actuator/*}/actuator ;; *) actuator=/actuator ;; esac
  for endpoint in $endpoints http:9404 http:9464 http:8778; do
    [ "${endpoint%:*}" = http ] || continue
    has_metrics prometheus "$actuator/prometheus" ^jvm_memory_ ||
      has_metrics prometheus /metrics ^jvm_memory_ ||
      has_metrics actuator "$actuator/metrics" jvm.memory.used ||
      has_metrics jolokia /jolokia '"agent"' || continue
    return
  done
}

choose_member || exit 0
printf 'port=%s\nowner=%s\nservice=%s\n' "$port" "$owner" "$unit"
if command -v curl >/dev/null; then
  echo http=asked
  tell_health
  tell_metrics
fi
tell_member
exit 0
