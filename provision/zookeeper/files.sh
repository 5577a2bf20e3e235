# Prints the files that the member loads at its next start, as "archive" and a gzipped tar file in base64. The lines before it name
# the directories, the incomplete snapshots, and the damage that the archive cannot show. $snapshots and $logs are the directories
# of the running process, if they are known. It needs next_java and the functions of the unit's files.sh.
: "${config?}" "${data:?}" "${snapshots?}" "${logs?}" "${pid?}" "${user?}" "${fragment?}" "${program?}"
if [ -z "$fragment" ] && [ "$pid" = 0 ]; then exit 0; fi # not installed, or not adopted yet
setting() { sed -n "s|^$1=\(/.*[^/]\)/*\$|\1/version-2|p" -- "$config" 2>/dev/null | tail -n 1; }
: "${snapshots:=$(setting dataDir)}" "${snapshots:=$data/version-2}" "${logs:=$(setting dataLogDir)}" "${logs:=$snapshots}"
cd /
printf 'directories\t%s\t%s\n' "$snapshots" "$logs"
awk -F = '{ value[$1] = $2 } END { printf "sync\t%d\n", value["tickTime"] * value["syncLimit"] }' "$config" 2>/dev/null
installation
next_java
needs -r "$data/myid"
find "${program%/bin/*}/libs/" -name 'zookeeper-3.4.*.jar' -printf 'legacy\n' 2>/dev/null

# newest_first DIRECTORY PREFIX prints "ZXID NAME" for each file, with the zxid in decimal.
newest_first() {
  find -H "$1" -maxdepth 1 -regextype posix-extended -regex ".*/$2\.[0-9a-f]{1,15}(\.gz|\.snappy)?" -printf '%f\n' 2>/dev/null |
    while read -r name; do zxid=${name#*.}; echo "$((0x${zxid%.*})) $name"; done | sort -rn
}

# complete_snapshot FILE tests for the string "/", which ends a snapshot (SnapStream.isValidCheckedStream).
complete_snapshot() {
  case $1 in *.gz | *.snappy) [ -s "$1" ] ;; *) [ "$(tail -c 5 -- "$1" 2>/dev/null | od -An -tx1)" = ' 00 00 00 01 2f' ] ;; esac
}

set --
start=0
while read -r zxid name && [ -n "$name" ]; do
  if complete_snapshot "$snapshots/$name"; then set -- "$snapshots/$name"; start=$zxid; break; fi
  printf 'incomplete\t%s\n' "$name"
done <<END
$(newest_first "$snapshots" snapshot)
END
while read -r zxid name && [ -n "$name" ]; do
  set -- "$@" "$logs/$name"
  if [ "$zxid" -le "$start" ]; then break; fi
done <<END
$(newest_first "$logs" log)
END

# owned TEST PATH reports an existing path that the member cannot use.
owned() { if ! accessible "$1" "$2" 2>/dev/null && [ -e "$2" ]; then printf 'owner\t%s\t%s\tis not accessible to %s\n' "${2%/*}" "${2##*/}" "$user"; fi; }
for file in "$snapshots" "$logs" "$@"; do owned -w "$file"; done
for file in "$snapshots/currentEpoch" "$snapshots/acceptedEpoch"; do
  owned -r "$file"
  set -- "$@" "$file"
done

# The logs are preallocated as sparse files. The member may append to a file, or purge it, while it is read.
printf 'archive\t'
tar --create --file=- --format=gnu --sparse --dereference --ignore-failed-read -- "$@" 2>/dev/null | gzip -1 | base64 -w 0
echo
