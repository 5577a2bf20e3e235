# record_mount DIR NAME records the mount of a data directory. An empty NAME removes the entry, and the file with its last
# entry. The caller holds the machine's lock.
record_mount() {
  : "${mount_record:?}"
  {
    if [ -f "$mount_record" ]; then dir=$1 awk -F '\t' '$1 != ENVIRON["dir"]' "$mount_record"; fi
    if [ -n "$2" ]; then printf '%s\t%s\n' "$1" "$2"; fi
  } >"$mount_record.new"
  if [ -s "$mount_record.new" ]; then
    sync "$mount_record.new"
    mv -f -- "$mount_record.new" "$mount_record"
  else
    rm -f -- "$mount_record.new" "$mount_record"
  fi
  sync "${mount_record%/*}/"
}
