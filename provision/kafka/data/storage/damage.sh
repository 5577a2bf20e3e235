# Prints "KIND DIRECTORY PATH PROBLEM", separated by tabs, for each damaged file of the node in $unit, whose log directories are "$@".
# It also prints "node ID PID KRAFT", "skipped TEXT", "nojournal" if journalctl has failed, and "end" if every part has completed.
# If $1 is empty, the directories are the unit's own. The files in the directories $removed, which are separated by spaces, are ignored.
# $logs is a pattern for the names of the logs to inspect. The node's other files are inspected only if it is "*".
# In that case, it also prints "release VERSION" and the line of next_java.
# It needs the functions of the unit's files.sh, next_java and installed_version.
: "${exec_start?}" "${pid?}" "${uid:?}" "${config?}" "${logs:?}" "${removed?}"
setting() { sed -n "/^$1=/ { s///; h; }; \$ { x; /./p; }" -- "$config" 2>/dev/null; }
if [ -z "$1" ]; then
  if [ "$pid" = 0 ]; then echo end; exit 0; fi
  # shellcheck disable=SC2046 # weir's directories have no spaces
  set -- $(setting 'log\.dirs' | tr , ' ')
  : "${1:?the unit names no log directory}"
fi
kraft=$(grep -cs '^process\.roles=.' -- "$config")
no_cleaner=$(grep -cis '^log\.cleaner\.enable=false' -- "$config")
printf 'node\t%s\t%s\t%s\n' "$(setting '\(node\|broker\)\.id')" "$pid" "${kraft:-0}"

# listed follows a find, which also exits with 1 if a file has just disappeared.
listed() { if [ $? -le 1 ]; then echo listed; fi; }

# Kafka keeps every segment open, with the file position at the end of its records. In a container, only the process's own user can
# list its open files. The unit mounts each log directory, and Linux gives the name "/" to an open file that was moved out of its mount.
open_segments() {
  if [ "$pid" = 0 ]; then echo listed; return; fi
  # shellcheck disable=SC2016 # an awk program
  { as_user test -r "/proc/$pid/fd" && {
    as_user find "/proc/$pid/fd" -lname "*/$logs/*[0-9].log*" -printf '%f\t%l\n' -o \
      \( -lname / -o -lname '/ (deleted)' \) -perm -u=rw -printf 'escaped\n'
    listed
  }; } |
    as_user awk -F '\t' -v pid="$pid" 'NF == 1 { print; next } { info = "/proc/" pid "/fdinfo/" $1; if ((getline position <info) > 0) print "open\t" $0 "\t" position; close(info) }'
}

# A hole within one block leaves no trace in the file's size or blocks. The broker logs each read that reaches it, and followers keep retrying.
# Without --reverse, journalctl prints the first lines after --since.
corrupt_segments() {
  if [ "$logs" != '*' ] || [ "$pid" = 0 ]; then return; fi
  entries=$(journalctl "_SYSTEMD_INVOCATION_ID=${invocation?}" --since=-1min --reverse --lines=1000 --output=cat --no-pager) || echo nojournal
  printf '%s\n' "$entries" |
    sed -n 's|^org\.apache\.kafka\.common\.errors\.CorruptRecordException: .* in file /.*/\([^/]*/[0-9]*\.log\)\.$|corrupt	\1|p'
}

removed_dirs() { for dir in $removed; do printf 'removed\t%s\n' "$(readlink -m -- "$dir")"; done; }

files() {
  find -H "$@" -maxdepth 0 -printf 'file\t%H\t\t%y\t%s\t%b\t%U\t%M\t%T@\n'
  find -H "$@" -mindepth 1 -maxdepth 2 -type d ! -name "$logs" -prune -o -printf 'file\t%H\t%P\t%y\t%s\t%b\t%U\t%M\t%T@\n'
  listed
}

# denied_files asks the kernel as the service's user, because a mode does not show an ACL, an immutable file or a read-only mount. Kafka
# opens its segments, indexes and lock for writing. It replaces its other files, which it therefore only has to read.
denied_files() {
  for dir do
    if ! cd "$dir"; then continue; fi
    printf 'entered\t%s\n' "$dir"
    # shellcheck disable=SC2016 # for the inner shell
    as_user sh -c '
      if [ ! -r . ] || [ ! -w . ] || [ ! -x . ]; then printf "denied\t\n"; exit; fi
      exec find . -mindepth 1 -maxdepth 2 -type d ! -name "$1" -prune -o ! -type l \
        \( ! -readable -o -type d ! -executable -o \( -type d -o -name "*.log" -o -name "*index" -o -name .lock \) ! -writable \) \
        -printf "denied\t%P\n"' sh "$logs"
    if [ $? -gt 1 ]; then return; fi
  done
  echo listed
}

# zeros FILE OFFSET BYTES relies on od, which prints repeated lines as "*".
zeros() { case $(od -An -j "$2" -N "$3" -tx4 -- "$1" | head -n 3) in '' | *[1-9a-f]*) return 1 ;; esac; }

# has_hole FILE WINDOW WINDOWS looks for the hole that a write after a truncation leaves. Bytes 8 to 11 are the first batch's length.
has_hole() {
  for i in $(seq 0 $(($3 - 1))); do if zeros "$1" $((i * $2)) "$2"; then return; fi; done
  zeros "$1" 8 4
}

# A metadata snapshot ends with a control record, whose key is its length, version 0 and type 4 (KIP-630).
lacks_footer() { case $(tail -c 16 -- "$1" | od -An -tx1) in '' | *' 08 00 00 00 04 '*) return 1 ;; esac; }

scan() {
  if [ "$logs" = '*' ]; then installation "$@" "$removed"; fi
  { removed_dirs; open_segments; corrupt_segments; denied_files "$@"; files "$@"; } 2>/dev/null | awk -F '\t' -v OFS='\t' -v uid="$uid" -v kraft="${kraft:-0}" -v no_cleaner="${no_cleaner:-0}" -v first="$1" -v logs="$logs" "${rules:?}" |
    while IFS='	' read -r kind dir path rest; do
      case $kind in
      sparse) has_hole "$dir/$path" "${rest% *}" "${rest#* }" 2>/dev/null || continue; kind=log rest='was truncated' ;;
      snapshot) lacks_footer "$dir/$path" 2>/dev/null || continue; kind=log rest='is incomplete' ;;
      esac
      printf '%s\t%s\t%s\t%s\n' "$kind" "$dir" "$path" "$rest"
    done
}

cd /
if [ "$logs" = '*' ]; then
  next_java
  for word in $exec_start; do
    case $word in */bin/kafka-server-start.sh) word=${word#*=}; printf 'release\t%s\n' "$(installed_version "${word%/bin/*}/libs")"; break ;; esac
  done
fi

# The node creates, renames and deletes files at any time, so only a finding of two scans counts.
findings() { scan "$@" | sort -u | awk '/^complete/ { complete = 1; next } { print } END { exit !complete }' || { echo 'the scan did not run to its end' >&2; return 1; }; }
earlier=$(findings "$@") || exit
if [ -n "$earlier" ] && printf %s "$earlier" | grep -qv '^skipped'; then
  sleep 1
  later=$(findings "$@") || exit
  earlier=$(printf '%s\n' "$earlier" "$later" | sort | uniq -d)
fi
printf '%s\nend\n' "$earlier"
