export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin

# list_segments REPLICA... prints "PATH SIZE BLOCKS" for each segment, and for each one that is marked for deletion.
list_segments() {
  for replica do find "$replica" -maxdepth 1 -type f \( -name '*.log' -o -name '*.log.deleted' \) -printf '%p\t%s\t%b\n'; done
}

# bytes_at FILE POSITION COUNT prints bytes in hexadecimal.
bytes_at() { od -An -v -tx1 -j "$2" -N "$3" -- "$1" 2>/dev/null | tr -d ' \n'; }

# index_of SEGMENT prints the path of a segment's offset index. An interrupted copy may have set it aside.
index_of() {
  if [ ! -f "$1.index" ] && [ -f "$1.log.deleted" ] && [ -f "$1.index.deleted" ]; then echo "$1.index.deleted"; else echo "$1.index"; fi
}

# locate SEGMENT POSITION OFFSET prints the last entry of a segment's offset index that is beyond neither the position nor the
# relative offset, and the batch header at that entry's position. The entries of an open index are followed by zeros.
locate() {
  entry="0 0"
  if [ "$2" -gt 0 ]; then
    entry=$(od -An -v -w8 -tu4 --endian=big -- "$(index_of "$1")" 2>/dev/null |
      awk -v position="$2" -v offset="$3" '$2 <= p || $2 > position + 0 || $1 > offset + 0 { exit } { o = $1; p = $2 } END { printf "%.0f %.0f", o, p }')
  fi
  printf '%s %s\n' "$entry" "$(bytes_at "$1.log" "${entry#* }" 43)"
}

# check_cut SEGMENT POSITION OFFSET fails unless the segment still has the batch with that offset at that position.
check_cut() {
  if [ ! -f "$1.log" ] || { [ "$2" -gt 0 ] && [ "$(bytes_at "$1.log" "$2" 8)" != "$(printf %016x "$3")" ]; }; then
    echo "$1.log has changed since the plan was made" >&2
    return 1
  fi
}

# require_stopped fails unless $unit is stopped.
require_stopped() {
  case $(systemctl show --property=ActiveState --value -- "${unit:?}") in
  inactive | failed) ;;
  *) echo "$unit is not stopped" >&2; return 1 ;;
  esac
}

# delete_older SEGMENT deletes the files of all earlier segments, oldest first, so that an interruption leaves no gap. The offset
# index is the first of a segment's files in that order. It also deletes the segments that are marked for deletion, as a starting broker would.
delete_older() {
  require_stopped
  # Earlier releases deleted the time index and the transaction index before the segment was replaced.
  if [ "$(index_of "$1")" != "$1.index" ] && [ -f "$1.timeindex" ]; then mv -T -- "$1.index.deleted" "$1.index"; fi
  find "${1%/*}" -maxdepth 1 -type f -name '*.log.deleted' -delete
  find "${1%/*}" -maxdepth 1 -type f -name '[0-9]*' -printf '%f\n' | sort | awk -v first="${1##*/}" '$0 "" < first ""' |
    (cd "${1%/*}" && xargs -r rm -f --)
  sync "${1%/*}/"
}

# shorten SEGMENT POSITION OFFSET drops the batches before a position. Every intermediate state is a valid log: a starting
# broker removes a .deleted file, and accepts a first batch after the segment's base offset. It rebuilds a segment's indexes
# only if the offset index is missing, so that one goes first. Without the transaction index, aborted records would be visible.
shorten() {
  require_stopped
  part=$1.log.deleted
  if ! dd if="$1.log" of="$part" bs=1M iflag=skip_bytes skip="$2" conv=sparse,fsync status=none ||
    [ "$(($(stat -c %s -- "$part") + $2))" != "$(stat -c %s -- "$1.log")" ]; then
    rm -f -- "$part"
    echo "cannot copy the end of $1.log" >&2
    return 1
  fi
  chown --reference="$1.log" -- "$part"
  chmod --reference="$1.log" -- "$part"
  touch --reference="$1.log" -- "$part"
  # An earlier snapshot of the producer state would keep a transaction open whose marker is dropped.
  find "${1%/*}" -maxdepth 1 -name '[0-9]*.snapshot' -printf '%f\n' | awk -v first="$(printf %020d "$3")" '$0 "" < first ""' |
    (cd "${1%/*}" && xargs -r rm -f --)
  if [ -f "$1.index" ]; then mv -fT -- "$1.index" "$1.index.deleted"; fi
  sync "$part" "${1%/*}/"
  mv -fT -- "$part" "$1.log"
  mv -T -- "$1.log" "${1%/*}/$(printf %020d "$3").log"
  rm -f -- "$1.index.deleted" "$1.txnindex" "$1.timeindex"
  sync "${1%/*}/"
}
