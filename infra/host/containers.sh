# Finds a member that runs in a container. On a bridge network a process of the engine holds the host's port: it forwards
# connections (docker-proxy), or only reserves the port (dockerd, conmon). Killing that process would leave the member alive,
# and could end other containers.

engine_part() { # pid
  local program
  program=$(program_of "$1") || return 1
  case $program in
    docker* | containerd* | nerdctl | ctr | podman* | conmon* | crio* | rootless* | slirp4netns | pasta* | passt*) ;;
    *) return 1 ;;
  esac
  echo "$program"
}

# Only engines that run are asked, because a client would start a socket-activated one.
running_engines() {
  if grep -qsx dockerd /proc/[0-9]*/comm; then echo docker; fi
  if grep -qsx conmon /proc/[0-9]*/comm; then echo podman; fi
}

# An engine may hang together with its host, and a kill has only seconds.
ask_engine() { timeout -s KILL 2 "$engine" "$@" 9>&- </dev/null; }

# The Go template is written with square brackets, because SSM reads doubled braces as a parameter.
inspect() { # template, containers
  local template
  template=$(echo "$1" | sed 's/\[/{&/g; s/\]/&}/g' | tr '[]' '{}')
  shift
  ask_engine container inspect --format "$template" "$@" 2>/dev/null
}

# Sets `containers` once, to one line for each running container: engine, id, pid of its first process, and
# HOST_PORT=PORT/PROTOCOL for each published port.
list_containers() {
  [ -z "${containers+x}" ] || return 0
  local engine ids published='[range $port, $all := .NetworkSettings.Ports][range $all] [.HostPort]=[$port][end][end]'
  containers=
  for engine in $(running_engines); do
    ids=$(ask_engine ps -q --no-trunc 2>/dev/null) && [ -n "$ids" ] || continue
    containers=$containers$(inspect "$engine [.ID] [.State.Pid]$published" $ids)$'\n'
  done
}

# Prints the line of the container that a process runs in. Every container has a mount namespace of its own, whatever else it shares.
container_of() { # pid
  local engine id first published
  echo "$containers" | while read -r engine id first published; do
    if [ "/proc/$1/ns/mnt" -ef "/proc/$first/ns/mnt" ]; then echo "$engine $id $first $published"; fi
  done
}

shares_namespace() { [ "/proc/$1/ns/$2" -ef "/proc/$$/ns/$2" ]; } # pid, kind

# The forwarding target of a docker-proxy. Only root's is trusted, because any process can take that name.
behind_proxy() { # pid
  [ "$(id_of "$1" Uid)" = "$EUID" ] || return 0
  option= address= inside_port=
  while IFS= read -r -d '' word; do
    case $option in -container-ip) address=$word ;; -container-port) inside_port=$word ;; esac
    option=$word
  done 2>/dev/null <"/proc/$1/cmdline"
  case $address in '' | *[!0-9.]*) return 0 ;; esac
  is_number "$inside_port" || return 0
  # Any user may make a namespace with any address: with two of them it is unclear which one is meant.
  inside=$(all_namespaces | while read -r _ way; do if has_address "$way" "$address"; then echo "$way"; fi; done)
  is_number "$inside" && listening_pids "$inside_port" nsenter --net="/proc/$inside/ns/net"
}

has_address() { # a process in the namespace, address
  awk -v address="$2" '
    $1 == "|--" { at = $2 }
    $1 == "/32" && $2 == "host" && $3 == "LOCAL" && at == address { found = 1 }
    END { exit !found }' "/proc/$1/net/fib_trie" 2>/dev/null
}

# Sets `listeners` to the processes that serve a port of the host, `engine` and `container` if an engine knows their container,
# and `forwarder` if a part of an engine holds the port for them. Fails if the holder of the port cannot be seen.
find_listeners() { # port
  local holders each part found= first published
  listeners= engine= container= forwarder=
  holders=$(listening_pids "$1") || return 1
  for each in $holders; do
    if part=$(engine_part "$each"); then
      forwarder=$part
      if [ "$part" = docker-proxy ]; then listeners="$listeners $(behind_proxy "$each")"; fi
    else
      listeners="$listeners $each"
    fi
  done
  listeners=$(printf '%s\n' $listeners | sort -un)
  each=${listeners%%$'\n'*}
  if [ -n "$each" ]; then
    shares_namespace "$each" mnt || { list_containers && found=$(container_of "$each"); }
  elif [ -n "$forwarder" ]; then
    list_containers
    found=$(echo "$containers" | grep -E " $1=[0-9]+/tcp")
  fi
  # Two containers may publish the same port on different addresses. Then it is unclear which one is the member.
  case $found in '' | *$'\n'*) return 0 ;; esac
  published=${found##* "$1"=}
  set -- $found
  engine=$1 container=$2 first=$3
  [ -n "$listeners" ] || listeners=$(listening_pids "${published%%/*}" nsenter --net="/proc/$first/ns/net")
  return 0
}
