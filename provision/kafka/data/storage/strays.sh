# These functions need those of segments.sh.

# describe_stray DIR prints the topic id of a replica and the header of its last batch, with "-" for one that is unknown.
describe_stray() {
  id=$(sed -n 's/^topic_id: //p' "$1/partition.metadata" 2>/dev/null | head -n 1)
  newest=$(find "$1" -maxdepth 1 -type f -name '*.log' -size +0c | sort | tail -n 1)
  entry=$(locate "${newest%.log}" 4294967295 4294967295)
  entry=${entry#* }
  position=${entry% *} next=${entry#* } last='' walked=0
  # By default, the index has an entry for every 4 KiB, and a batch has at least 61 bytes.
  while [ ${#next} = 86 ] && [ $((walked += 1)) -le 100 ]; do
    last=$next
    position=$((position + 12 + 0x$(printf %s "$last" | cut -c 17-24)))
    next=$(bytes_at "$newest" "$position" 43)
  done
  if [ "$position" != "$(stat -c %s -- "$newest" 2>/dev/null)" ]; then last=; fi
  printf '%s %s\n' "${id:--}" "${last:--}"
}

# topic_deletions LOGDIR... prints the parts of the KRaft metadata log that may be a RemoveTopicRecord, in base64. grep -z splits
# the log at zero bytes, of which a topic id can have 16.
topic_deletions() {
  for dir do find "$dir/__cluster_metadata-0" -maxdepth 1 -name '*.log' -exec cat -- {} + 2>/dev/null; done |
    grep -zaF -A 17 --no-group-separator -e "$(printf '(\001\011')" | base64 -w 0
  echo
}

# delete_strays DIR... deletes stray directories. It empties the segments first, because a running broker keeps them open, and
# their space would stay allocated. A segment with a hard link is also part of someone's copy.
delete_strays() {
  for stray do
    case $stray in *-stray) ;; *) echo "$stray is not a stray directory" >&2; return 1 ;; esac
    find "$stray" -maxdepth 1 -type f -name '*.log' -links 1 -exec truncate -s 0 -- {} +
    rm -rf -- "$stray"
  done
}

# delete_strays_of PREFIX LOGDIRS deletes the stray directories of the topics with a prefix, in a comma-separated list of log directories.
delete_strays_of() {
  IFS=,
  for dir in $2; do
    for found in "$dir/$1"*-stray; do
      if [ -d "$found" ]; then delete_strays "$found"; fi
    done
  done
}
