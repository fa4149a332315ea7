# What every command needs to know about a quarantine. Its record exists while it lasts, beside the script that ends it
# (quarantine-end.sh). Root executes both files, so nobody else may own them.

has_quarantine() { [ ! -L "$record_folder" ] && [ -O "$record_folder" ] && [ -O "$record_folder/quarantine" ]; }

# The firewall rules of a process that has ended would keep its successor from joining. The caller holds the lock.
clear_ended_quarantine() {
  if has_quarantine; then bash "$record_folder/end-quarantine" if-ended >/dev/null 2>&1 </dev/null; fi
}
