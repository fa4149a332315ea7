# Reads a member's Hazelcast configuration, for read-member.sh and ask-host.sh. Needs client-protocol.sh.

require_cluster() {
  case $SSM_Cluster in '' | -* | *[!A-Za-z0-9:_.@-]*) finish 10 'refused: Cluster is not a cluster name' ;; esac
}

# Since 4.0 a member sends its configuration to the clients that it admits, with every secret masked (`MC.getMemberConfig`).
configuration_of_member() { # address
  authenticate "$1" "$SSM_Port" "$SSM_Cluster" || return 1
  request 0xE000 16 0x200500 >&3
  read_frames $((is_last == 0)) raw
}

# Parses an XML configuration, one element per line.
settings_in() {
  tr '\r\n' '  ' | sed 's/</\n</g' | awk '
    function value() { text = $0; sub(/^[^>]*>[ \t\r]*/, "", text); sub(/[ \t\r]+$/, "", text); return word(text) }
    function word(text) { return text ~ /^[A-Za-z0-9._:*-]+$/ && length(text) < 80 ? text : "?" }
    function quoted(name) {
      if (!match($0, "[ \t]" name "[ \t]*=[ \t]*(\"[^\"]*\"|\047[^\047]*\047)")) return ""
      pair = substr($0, RSTART, RLENGTH - 1)
      return substr(pair, match(pair, "[\"\047]") + 1)
    }
    function attribute(name, otherwise) { return quoted(name) == "" ? otherwise : word(quoted(name)) }
    # A name may contain any character, so it is percent-encoded. A missing name, or one with a variable, is unknown.
    function encoded(name,    at, letter, all) {
      if (name == "" || length(name) > 200 || name ~ /[$][{]/) return "?"
      for (at = 1; at <= length(name); at++) {
        letter = substr(name, at, 1)
        all = all (letter ~ /[A-Za-z0-9._:*\/-]/ ? letter : sprintf("%%%02X", code[letter]))
      }
      return all
    }
    # Prints `size-limit=POLICY SIZE`, and `stored` if the map has a MapStore. The line belongs to the `map` line that follows, so that
    # truncated output never has a map without its limit. Earlier versions of the audit ignore a name with a hyphen.
    function print_size_limit() {
      # A class of the application evicts whatever the eviction policy is. A member reports the size 0 as the largest integer.
      if ((toupper(eviction) == "NONE" && !has_evictor) || size ~ /^(0+[mMgG]?|-[0-9]+|2147483647)$/) return
      print "size-limit=" size_policy " " (eviction == "?" ? "?" : size) (is_stored ? " stored" : "")
    }
    BEGIN { for (n = 1; n < 256; n++) code[sprintf("%c", n)] = n }
    /^<!--/ { is_comment = 1 }
    is_comment { if (/-->/) is_comment = 0; next }
    /^<property name=/ { print attribute("name") "=" value() }
    /^<partition-group / { print "zones=" (attribute("enabled") == "true" ? attribute("group-type") : "no") }
    /^<lite-member / { if (attribute("enabled") == "true") print "lite=yes" }
    /^<rest-api / { print "rest=" attribute("enabled") }
    /^<\/hazelcast>/ { print "whole=yes" }
    /^<advanced-network / { if (attribute("enabled") == "true") print "endpoints=yes" }
    /^<\/?join[ >]/ { is_join = $0 !~ /^<\/|\/>/ }
    /^<aws / && is_join && attribute("enabled") == "true" { discovery = "aws" }
    /^<access-key>/ && is_join { discovery = "" }
    /^<\/join>/ && discovery { print "discovery=" discovery }
    /^<import / { print "imports=yes" }
    /^<(split-brain-protection|quorum)[ \t]/ { rule = quoted("name"); is_on[rule] = attribute("enabled") != "false" }
    /^<(minimum-cluster-size|quorum-size)>/ && least[rule] != "?" { least[rule] = value() }
    /^<(quorum-)?function-class-name>/ { least[rule] = "?" }
    /^<(split-brain-protection|quorum)-ref>/ { value(); is_used[text] = 1 }
    /^<map[ \t\/>]/ {
      map = encoded(quoted("name")); copies = 1; spare = 0; merge = ""
      eviction = "NONE"; size = 0; size_policy = "default"; has_evictor = is_stored = 0
    }
    # The caches inside a map have size limits of their own, which lose no entry.
    /^<\/?(near-cache|query-caches)[ \t\/>]/ { is_cache = $0 !~ /^<\/|\/>/ }
    /^<eviction[ \t]/ && !is_cache {
      eviction = attribute("eviction-policy", eviction); size = attribute("size", size); size_policy = attribute("max-size-policy", size_policy)
      if (quoted("comparator-class-name") != "") has_evictor = 1
    }
    # Before 4.0, the size limit has these three elements instead.
    /^<eviction-policy[ \t]*>/ && !is_cache { eviction = value() }
    /^<max-size[ \t>]/ && !is_cache { size = value(); size_policy = attribute("policy", size_policy) }
    /^<map-eviction-policy-class-name[ \t]*>/ { has_evictor = 1 }
    /^<map-store[ \t>]/ { is_stored = attribute("enabled", "true") == "true" }
    /^<backup-count>/ { copies = value() }
    /^<async-backup-count>/ { spare = value() }
    /^<statistics-enabled>/ && map != "" && value() != "true" { print "nostats=" map }
    /^<merge-policy[ >]/ { merge = value(); sub(/.*\./, "", merge) }
    /^<\/map>|^<map([ \t][^>]*)?\/>/ && map != "" { if (is_stored) stored_map = map; print_size_limit(); print "map=" map " " copies " " spare " " merge; map = "" }
    END { if (stored_map != "") print "map-store=" stored_map }
    END { for (rule in is_used) if (is_on[rule]) print "protection=" encoded(rule) " " (rule in least ? least[rule] : 2) }'
}

# Translates the maps of a YAML configuration (since 3.12) into XML for `settings_in`. Aliases are not followed, and all other settings
# are left out, so the result never counts as the whole configuration.
yaml_maps_as_xml() {
  awk '
    function unquoted(text) { sub(/[ \t]+$/, "", text); return text ~ /^["\047]/ ? substr(text, 2, length(text) - 2) : text }
    function escaped(text) { gsub(/&/, "\\&amp;", text); gsub(/</, "\\&lt;", text); gsub(/>/, "\\&gt;", text); gsub(/"/, "\\&quot;", text); return text }
    function take(pattern) { if (!match(rest, pattern)) return 0; taken = substr(rest, 1, RLENGTH); rest = substr(rest, RLENGTH + 1); return 1 }
    # The root key `hazelcast` is optional. Sets `path` to the keys below the name of a map.
    function is_in_map(    at) {
      name_at = keys[1] == "hazelcast" ? 3 : 2
      path = ""
      for (at = name_at + 1; at <= depth; at++) path = path "/" keys[at]
      return depth >= name_at && keys[name_at - 1] == "map"
    }
    function on_key(key) {
      keys[++depth] = key
      indents[depth] = indent
      if (!is_in_map()) return
      if (path == "") { print end "<map name=\"" (index(key, VARIABLE) ? "" : escaped(key)) "\">"; end = "</map>" }
      if (path == "/map-store") print "<map-store>"
    }
    function on_value(text) {
      if (!is_in_map()) return
      text = escaped(text)
      if (path ~ /^\/((async-)?backup-count|merge-policy|max-size|eviction-policy|map-eviction-policy-class-name)$/) print "<" keys[depth] ">" text
      if (path == "/merge-policy/class-name" || path == "/max-size/max-size") print "<" keys[depth - 1] ">" text
      if (path == "/max-size/policy") print "<eviction max-size-policy=\"" text "\"/>"
      if (path ~ /^\/(eviction\/(size|max-size-policy|eviction-policy|comparator-class-name)|map-store\/enabled)$/) print "<" keys[depth - 1] " " keys[depth] "=\"" text "\"/>"
    }
    BEGIN { VARIABLE = "\001"; QUOTED = "\"[^\"]*\"|\047[^\047]*\047" }
    {
      rest = $0
      sub(/\r$/, "", rest); sub(/(^|[ \t])#.*/, "", rest); gsub(/[$][{][^}]*[}]/, VARIABLE, rest)
      if (!(indent = match(rest, /[^ \t]/))) next
      if (!braces) while (depth && indents[depth] >= indent) depth--
      while (rest != "") {
        # Anchors and tags are skipped, like the separators.
        if (take("^([ \t,]+|[&!][^ \t]*)")) continue
        if (take("^[{]")) parents[++braces] = depth
        else if (braces && take("^[}]")) depth = parents[braces--]
        else if (take("^(" QUOTED ")[ \t]*:") || take("^[^\"\047:,{}]([^:,{}]|:[^ \t,{}])*:([ \t]|$)")) {
          if (braces) depth = parents[braces]
          sub(/:[ \t]?$/, "", taken)
          on_key(unquoted(taken))
        } else if (take("^(" QUOTED ")") || take(braces ? "^[^,}]+" : "^.+")) on_value(unquoted(taken))
        else next
      }
    }
    END { print end }'
}

# The settings of the member that runs now. Prints nothing unless it reports them all.
running_settings() {
  address=$(ss -ltn "sport = :$SSM_Port" | grep -oE '([0-9]+\.){3}[0-9]+' | head -n 1)
  case $address in '' | 0.0.0.0) address=127.0.0.1 ;; esac
  told=$(configuration_of_member "$address" 2>/dev/null | settings_in)
  case $told in *whole=yes*) echo "$told" ;; esac
}

# Whether a JVM runs several members, judged without contacting it. Each member has at least 16 threads named hz.NAME.*. A client has
# fewer, unless it has the default name. Linux keeps only 12 characters of NAME, so a second port in Hazelcast's default range also
# counts, unless the member has several endpoints.
has_second_member() { # pid, settings
  local enter=
  cat /proc/"$1"/task/*/comm |
    awk -F . '$1 == "hz" && $2 !~ /^client_[0-9]+$/ && ++threads[$2] == 16 { members++ } END { exit members < 2 }' && return
  case $2 in *endpoints=yes*) return 1 ;; esac
  shares_namespace "$1" net || enter="nsenter --net=/proc/$1/ns/net"
  $enter ss -ltnp | grep "pid=$1," | awk '{ sub(/.*:/, "", $4) } $4 ~ /^57..$/ && !seen[$4]++ { ports++ } END { exit ports < 2 }'
} 2>/dev/null

# Prints the lowest synchronous backup count of all maps and the type of the partition groups, or why they are unknown. A map
# without a configuration has Hazelcast's default of one backup. A configuration without a name may be that of `default`.
backup_config() { # pids
  local each told=
  if has_jvm "$@"; then told=$(running_settings); fi
  for each in "$@"; do
    if has_second_member "$each" "$told"; then echo 'config second' && return; fi
  done
  echo "$told" | awk -F '[= ]' '
    BEGIN { groups = "no" }
    $2 ~ /^__(jet|sql|mc|ts)[.]/ { next }
    $1 == "zones" { groups = $2 }
    $1 == "lite" { problem = "lite" }
    $1 == "whole" { is_whole = 1 }
    $1 == "nostats" && !caveat { caveat = " nostats" }
    $1 == "map" {
      if ($2 == "default" || $2 == "*") has_default = 1
      if ($2 == "?") has_nameless = 1
      if ($4 > 0) caveat = " async"
      if (($3 $4) !~ /^[0-9]+$/) problem = "unread"; else if (least == "" || $3 + 0 < least) least = $3 + 0
    }
    END {
      if (!is_whole || (!has_default && has_nameless && least > 1)) problem = "unread"
      if (!has_default && (least == "" || least > 1)) least = 1
      print "config " (problem ? problem : "backups=" least " groups=" groups caveat)
    }'
}
