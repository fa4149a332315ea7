# Reports whether a kill and a fence would pass their preconditions on this host. It runs the functions that they run, but takes
# no lock, reads and writes no fence number, and leaves no file. Run by the SSM agent as root, behind order.sh, processes.sh,
# containers.sh and can-fence.sh.
#
# It prints the host's time as now=MS, then one line for each precondition: NAME=ok, NAME=unknown or NAME=reason.

# Agents before 3.3.2746 know no environment variables and put the values into the text instead.
if [ -z "${SSM_Hosts+x}" ]; then export SSM_Hosts="{{Hosts}}"; fi
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi

# The check runs in a subshell, so that `finish` ends only that check.
report() { # name
  if said=$("check_$1" 2>/dev/null); then said=ok; fi
  [ -n "$said" ] || said=unknown
  echo "$1=$said"
}

check_tools() {
  for tool in flock setsid timeout nsenter awk; do
    command -v "$tool" >/dev/null || finish 1 "has no $tool"
  done
}

check_identity() {
  own=$(own_id)
  case ,$SSM_Hosts, in *",$own,"*) ;; *) finish 1 "takes itself for $own, and refuses every command" ;; esac
}

# A folder that does not exist yet is tried under another name. Removing the real one again could take it away from a kill.
check_disk() {
  for real in "$root/run/quorate" "$root/var/lib/quorate"; do
    if [ -e "$real" ] || [ -L "$real" ]; then
      writable_folder "$real" >/dev/null && return 0
    elif [ -d "${real%/*}" ]; then
      writable_folder "$real.check.$$" >/dev/null
      written=$?
      rmdir "$real.check.$$"
      [ "$written" != 0 ] || return 0
    fi
  done
  finish 1 'cannot store the fence number: neither /run/quorate nor /var/lib/quorate is writable'
}

# Without systemd the kill finds the member by its port. With a wrong unit, the right one would start the member again.
check_unit() {
  command -v systemctl >/dev/null || return 0
  state=$(timeout 3 systemctl show -p LoadState -p ControlGroup "$SSM_Service") || { [ ! -d "$root/run/systemd/system" ]; return; }
  listener=$(listening_pids "$SSM_Port" | head -n 1) actual=
  # A container engine holds the port in a unit of its own.
  if ! engine_part "$listener" >/dev/null; then
    actual=$(grep -oE '[A-Za-z0-9:_.@-]+\.service$' "$root/proc/$listener/cgroup" | head -n 1)
  fi
  # A unit of type oneshot or forking may have no main process, and still owns the member.
  case $actual in "$SSM_Service" | "$SSM_Service.service") return 0 ;; esac
  case $state in *not-found*) problem='does not exist' ;; *) problem='is not running' ;; esac
  if [ -n "$(main_process)" ]; then
    [ -n "$actual" ] || return 0
    # The unit may be known by an alias, so its control group decides.
    case $state in *"/$actual"*) return 0 ;; *ControlGroup=/?*) problem='runs another process' ;; *) return 0 ;; esac
  fi
  [ -z "$actual" ] || problem="$problem, and port $SSM_Port belongs to $actual"
  finish 1 "unit $SSM_Service $problem"
}

check_process() {
  require_sight
  find_processes
  look_into_containers
  [ -n "$pids" ] || finish 1 "has no process in unit $SSM_Service or on port $SSM_Port"
  for pid in $pids; do
    [ "$pid" -gt 1 ] || finish 1 'runs the member as process 1, which is never killed'
    age_ms "$pid" >/dev/null || return 1
  done
}

check_fence() {
  case $(can_refuse) in
    yes) ;;
    no) finish 1 'has no way to fence a peer' ;;
    *) return 1 ;;
  esac
}

echo "now=$(now_ms)"
require_numbers Port
require_unit
for precondition in tools identity disk unit process fence; do report "$precondition"; done
