# Runs commands in a network namespace, which is named by its inode.

own_namespace() { stat -Lc %i /proc/self/ns/net; }

# Prints a process through which to enter a namespace, or nothing if the namespace is gone. A pid may have been reused.
way_into() { # inode
  inside=$(echo "$spaces" | sed -n "s/^$1 //p")
  if [ "$(stat -Lc %i "/proc/$inside/ns/net" 2>/dev/null)" != "$1" ]; then
    spaces=$(all_namespaces)
    inside=$(echo "$spaces" | sed -n "s/^$1 //p")
  fi
  echo "$inside"
}

# Fails silently if the namespace, and so everything in it, is gone.
in_namespace() { # inode, command
  wanted=$1
  shift
  if [ "$wanted" = "$here" ]; then
    "$@"
  else
    inside=$(way_into "$wanted")
    [ -n "$inside" ] && nsenter --net="/proc/$inside/ns/net" -- "$@"
  fi
}

here=$(own_namespace)
spaces=$(all_namespaces)
