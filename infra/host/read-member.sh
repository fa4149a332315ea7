# Prints how the member on this host is set up, one `name=value` a line, and changes nothing. Run by the SSM agent as root, after
# the scripts that read-member.yml lists.
#
# Only numbers and single words of known settings are printed. Anything else in a command line, the environment or a configuration
# may be a secret.

# SSM agents before 3.3.2746 substitute parameters into the text instead of the environment.
if [ -z "${SSM_Service+x}" ]; then export SSM_Service="{{Service}}"; fi
if [ -z "${SSM_Port+x}" ]; then export SSM_Port="{{Port}}"; fi
if [ -z "${SSM_Cluster+x}" ]; then export SSM_Cluster="{{Cluster}}"; fi

# The Hazelcast properties to print, for grep -E.
properties='hazelcast\.((max\.no\.heartbeat|heartbeat\.interval)\.seconds|shutdownhook\.(policy|enabled)|rest\.enabled|http\.healthcheck\.enabled)'

# --------------------------------------------------------------------------------------------------- the host

tell_host() {
  echo "refuses=$(can_refuse)"
  sed -nE 's/^MemTotal: +([0-9]+) kB/memory=\1k/p' /proc/meminfo
  read_unit
  [ "$SSM_Service" = none ] || echo "$unit_facts" | grep -E '^(LoadState|ActiveState|TimeoutStopUSec)=[a-z0-9 -]+$' || echo LoadState=unknown
}

# A container's own limits replace those of the host. Docker's stop timeout is 10 s unless it is set (docker-stop(1)).
tell_owner() {
  echo "owner=$owner"
  if [ "$owner" = unit ]; then
    timeout 2 systemctl show "$SSM_Service" -p Restart 2>/dev/null | grep -xE 'Restart=[a-z-]+'
    echo "boot=$(boot_setting)"
  elif [ "$owner" = container ]; then
    # Podman leaves the name of the policy `no` empty.
    policy=$(inspect '[.HostConfig.RestartPolicy.Name]' "$container") && echo "Restart=$policy" | sed 's/=$/=no/' | grep -xE 'Restart=[a-z-]+'
  fi
  [ -n "$container" ] || return 0
  set -- $(inspect '[.HostConfig.Memory] [json .Config.StopTimeout]' "$container")
  [ $# = 2 ] || return 0
  if is_number "$1" && [ "$1" -gt 0 ]; then echo "memory=$1"; fi
  [ "$2" != null ] || set -- "$1" 10
  if [ "$owner" = container ] && is_number "$2"; then echo "TimeoutStopUSec=$2s"; fi
}

# ---------------------------------------------------------------------------------------------------- the JVM

# The JVM's options, one per line; a later one overrides an earlier. The JVM lists them in its counters, but cuts that list at
# 1,024 characters (PerfMaxStringConstLength).
options_of() { # pid
  if counters=$(counters_of "$1") && taken=$(text_in "$counters" java.rt.vmArgs) && [ "${#taken}" -lt 1024 ]; then
    printf '%s\n' "$taken" | tr ' ' '\n'
    return
  fi
  options_in "$1" JAVA_TOOL_OPTIONS
  # The launcher reads this variable since Java 9.
  case $java in 1.*) ;; *) options_in "$1" JDK_JAVA_OPTIONS ;; esac
  # What follows the main class, the archive or the module is an argument of the application.
  tr '\n\0' ' \n' <"/proc/$1/cmdline" | awk '
    NR == 1 || is_value { is_value = 0; next }
    /^(-cp|-classpath|-p|--(class-path|module-path|upgrade-module-path|add-(modules|exports|opens|reads)|limit-modules|patch-module|enable-native-access|source))$/ { is_value = 1; next }
    !/^[-@]/ || /^--module=/ { exit }
    { print }'
  options_in "$1" _JAVA_OPTIONS
}

options_in() { # pid, name of an environment variable
  tr '\0' '\n' <"/proc/$1/environ" | sed -n "s/^$2=//p" | tr -s ' \t' '\n'
}

tell_jvm() { # pid
  program=$(readlink "/proc/$1/exe")
  home=/proc/$1/root${program%/bin/*}
  java=$(cat "$home/release" "$home/../release" 2>/dev/null | sed -nE 's/^JAVA_VERSION="([0-9._]+).*/\1/p' | head -n 1)
  [ -z "$java" ] || echo "java=$java"
  options_of "$1" | sed -nE '
    s/^-Xmx([0-9]+[kKmMgGtT]?)$/MaxHeapSize=\1/p
    s/^-XX:((MaxMetaspaceSize|MaxPermSize|MaxHeapSize|MaxRAMPercentage)=[0-9.]+[kKmMgGtT]?)$/\1/p
    s/^-XX:\+((ExitOn|CrashOn|HeapDumpOn)OutOfMemoryError)$/\1=yes/p
    s/^-XX:-((ExitOn|CrashOn|HeapDumpOn)OutOfMemoryError)$/\1=no/p
    s/^-XX:OnOutOfMemoryError=["\x27]?(\/usr)?(\/bin\/)?kill( .*)?$/OnOutOfMemoryError=yes/p
    s/^-XX:OnOutOfMemoryError=.*/OnOutOfMemoryError=other/p
    s/^(@|-XX:Flags=|-XX:VMOptionsFile=).*/options=elsewhere/p'
  options_of "$1" | sed -n 's/^-D//p' | grep -xE "$properties=[A-Za-z0-9]+"
  counters=$(counters_of "$1") && used=$(number_in "$counters" sun.gc.metaspace.used) && echo "metaspace=$((used / 1024))k"
}

# ------------------------------------------------------------------------------------------------- the member

tell_member() { # pid
  told=$(running_settings)
  if [ -n "$told" ]; then
    echo configuration=member
  else
    # Older versions: the first file that Hazelcast looks for, unless it is in an archive.
    file=$(options_of "$1" | sed -n 's/^-Dhazelcast\.config=//p' | tail -n 1)
    for each in hazelcast.xml hazelcast.yaml hazelcast.yml; do
      if [ -z "$file" ] && [ -f "/proc/$1/cwd/$each" ]; then file=$each; fi
    done
    case $file in '') return 0 ;; /*) file=root$file ;; *) file=cwd/$file ;; esac
    case $file in
      # Only the maps are read from YAML. Without the line `configuration`, the audit takes no other setting for its default.
      *.yaml | *.yml) told=$(yaml_maps_as_xml 2>/dev/null <"/proc/$1/$file" | settings_in) ;;
      *) told=$(settings_in 2>/dev/null <"/proc/$1/$file") && [ -n "$told" ] && echo configuration=file ;;
    esac
    [ -n "$told" ] || return 0
  fi
  echo "$told" | grep -xE "($properties|zones|lite|rest|imports|protection|discovery|map-store)=.*"
  # The other member may hold any map, even one that this member has a configuration for.
  if has_second_member "$1" "$told"; then echo second=yes && told='map=?'; fi
  # Without this line, the previous release's audit takes the size limits for not read.
  echo size-limits=read
  # The maps come last, because SSM truncates long output. A missing `done` shows that the list is incomplete.
  echo "$told" | grep -E '^(size-limit|map)='
}

require_numbers Port
require_unit
require_cluster
tell_host
require_sight
locate_port
require_member
tell_owner
tell_watchdogs
jvm=
for pid in $pids; do
  if is_jvm "$pid"; then jvm=$pid; fi
done
[ -n "$jvm" ] || finish 22 "failed: no JVM of $(owner name) runs here"
tell_jvm "$jvm"
tell_member "$jvm"
finish 0 done
