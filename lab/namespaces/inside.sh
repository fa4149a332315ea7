#!/bin/bash
# First process of the lab's namespaces: inside.sh PROGRAM ARGUMENT...
# Prepares the file system, runs the program, reaps orphans, and takes everything down when the program ends.
set -eu

# An ordinary user's PATH on Debian lacks iptables and tc.
export PATH=$PATH:/usr/sbin:/sbin

# The lab needs its own /run, because the machine's belongs to root.
mount -t tmpfs -o mode=755 lab /run
mkdir -p /run/netns /run/lab/hosts

# An EC2 host has /var/lib/cloud and /var/lib/quorate. The machine may have neither, and an ordinary user cannot create
# them. So /var/lib becomes a directory with these two, plus links to the machine's entries.
mkdir /run/lab/var-lib
mount -t tmpfs -o mode=755 lab /run/lab/var-lib
mkdir /run/lab/var-lib/.machine
mount --rbind /var/lib /run/lab/var-lib/.machine
for entry in /var/lib/*; do
  name=${entry##*/}
  case $name in
    cloud | quorate) ;;
    *) ln -s ".machine/$name" "/run/lab/var-lib/$name" ;;
  esac
done
mkdir /run/lab/var-lib/cloud /run/lab/var-lib/quorate
mount --move /run/lab/var-lib /var/lib
rmdir /run/lab/var-lib

ip link set lo up

code=0
# The program runs in the foreground, so that it keeps the terminal. Meanwhile bash reaps orphans.
"$@" || code=$?
exit "$code"
