# Reports whether kill, quarantine, stop, start and fence would pass their preconditions on this host. It runs the same functions, but takes
# no lock, reads and writes no fencing token, and leaves no file. Run by the SSM agent as root, after the scripts that
# check-host.yml lists.
#
# It prints the host's time as now=MS, then one line for each precondition: NAME=ok, NAME=unknown or NAME=reason.
# `owner` names the member's owner, and `restart` reports whether that owner could restart it. For a unit, `boot` reports
# whether a boot starts it, and `tracked` whether systemd notices a crash of the member. watchdogs.sh prints the last lines.

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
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

# A missing folder is tested under another name. Removing the real one afterwards could disrupt a kill.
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

# A unit that runs the member but is not configured would restart it after a kill.
check_unit() {
  [ "$SSM_Service" = none ] || [ "$owner" != unit ] || [ -z "$pids" ] || return 0
  actual=$(actual_unit)
  [ -z "$actual" ] || actual="port $SSM_Port belongs to $actual"
  if [ "$SSM_Service" = none ]; then
    [ -z "$actual" ] || finish 1 "$actual, which member.service does not name"
    return 0
  fi
  case $unit_problem in
    # Without systemd the member is found by its port.
    'cannot be read'*) [ ! -d "$root/run/systemd/system" ]; return ;;
    '') if [ -n "$unit_main" ]; then unit_problem='runs another process'; else unit_problem='is not running'; fi ;;
  esac
  [ -z "$actual" ] || unit_problem="$unit_problem, and $actual"
  finish 1 "unit $SSM_Service $unit_problem"
}

check_process() {
  require_sight
  locate_port
  find_member
  [ -z "$unseen" ] || finish 1 "$unseen"
  [ -n "$pids" ] || finish 1 "has no member on ports $SSM_Port to $((10#$SSM_Port + member_ports - 1))"
  for pid in $pids; do
    [ "$pid" -gt 1 ] || finish 1 'runs the member as process 1, which is never killed'
    age_ms "$pid" >/dev/null || return 1
  done
}

# Whether the owner would keep the member down, and stop it gracefully. A missing member is the finding of check_process.
check_control() {
  if [ "$owner" = unit ]; then
    [ "$(unit_property RefuseManualStop)" != yes ] || finish 1 "unit $SSM_Service has RefuseManualStop=yes"
    return 0
  fi
  for pid in $listeners; do
    if [ "$owner" = process ] && [ -n "$is_contained" ]; then
      finish 1 'runs the member in a container that neither docker nor podman lists for root, so a restart policy could revive it'
    fi
    catches_sigterm "$pid" || finish 1 'runs a member that does not handle SIGTERM (-Xrs), so it cannot stop gracefully'
  done
  [ "$owner" != container ] || [ -n "$(container_main)" ] || finish 1 "gets no answer from $engine about the member's container"
}

check_fence() {
  case $(can_refuse) in
    yes) ;;
    no) finish 1 'has no way to fence a peer' ;;
    *) return 1 ;;
  esac
}

check_quarantine() {
  has_firewall_tool || finish 1 'cannot quarantine its member: it has neither nft nor iptables'
  can_reset || finish 1 'cannot quarantine its member: ss -K does not work'
}

echo "now=$(now_ms)"
require_numbers Port
require_unit
for precondition in tools identity disk process fence quarantine; do report "$precondition"; done
# The subshell keeps a failure, which check_process has reported, from ending the script.
located=$(locate_port && echo "$SSM_Port") && SSM_Port=$located
find_member
for precondition in unit control; do report "$precondition"; done
if [ "$owner" = container ]; then echo "owner=$engine"; else echo "owner=$owner"; fi
if can_restart; then echo restart=yes; else echo restart=no; fi
if [ "$owner" = unit ]; then
  echo "boot=$(boot_setting)"
  if [ "$(unit_property SubState)" = exited ] && ! is_container_detached; then echo tracked=no; else echo tracked=yes; fi
fi
tell_watchdogs
