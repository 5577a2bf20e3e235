# record_mount DIR NAME [UUID] records the mount of a data directory, and the file system of that mount. An empty NAME removes
# the entry, and the files with their last entries. The caller holds the machine's lock.
record_mount() {
  : "${mount_record:?}"
  {
    if [ -f "$mount_record" ]; then dir=$1 awk -F '\t' '$1 != ENVIRON["dir"]' "$mount_record"; fi
    if [ -n "$2" ]; then printf '%s\t%s\n' "$1" "$2"; fi
  } >"$mount_record.new"
  {
    if [ -f "$mount_record.uuid" ]; then
      name=$2 awk -F '\t' 'FILENAME == ARGV[1] { used[$2]; next } $1 in used && $1 != ENVIRON["name"]' "$mount_record.new" "$mount_record.uuid"
    fi
    if [ -n "${3-}" ]; then printf '%s\t%s\n' "$2" "$3"; fi
  } >"$mount_record.uuid.new"
  for record_file in "$mount_record.uuid" "$mount_record"; do
    if [ -s "$record_file.new" ]; then
      sync "$record_file.new"
      mv -f -- "$record_file.new" "$record_file"
    else
      rm -f -- "$record_file.new" "$record_file"
    fi
  done
  sync "${mount_record%/*}/"
}
