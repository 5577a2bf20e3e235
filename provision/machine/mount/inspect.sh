# inspect_mounts DIR... prints the facts that show which mount holds each directory, and each directory in the record. Every
# line starts with "mounts". The function changes nothing.
inspect_mounts() (
  : "${mount_record:?}"
  if [ -f "$mount_record" ]; then
    while IFS='	' read -r dir name; do
      printf 'mounts\trecorded\t%s\t%s\n' "$dir" "$name"
      case " $* " in *" $dir "*) ;; *) set -- "$@" "$dir" ;; esac
    done <"$mount_record"
  fi
  for dir do
    [ -d "$dir/." ] || true # triggers an automount
    printf 'mounts\tresolved\t%s\t%s\n' "$dir" "$(readlink -m -- "$dir")"
  done
  if [ -f "$mount_record.uuid" ]; then
    sed 's/^/mounts\trecorded-uuid\t/' "$mount_record.uuid"
    for dir do inspect_empty "$dir" "$@"; done
  fi
  if [ -f /etc/fstab ]; then
    while read -r device point _ || [ -n "$device" ]; do
      case $device in '#'*) continue ;; esac
      case $point in /?*) printf 'mounts\tfstab\t%s\n' "$(readlink -m -- "$point")" ;; esac
    done </etc/fstab
  fi
  # A unit need not be enabled, because RequiresMountsFor= starts it. A masked one is a link to /dev/null.
  for unit in /etc/systemd/system/*.mount /run/systemd/system/*.mount; do
    [ -f "$unit" ] || continue
    while IFS='= 	' read -r key point || [ -n "$key" ]; do
      if [ "$key" = Where ]; then printf 'mounts\tunit\t%s\t%s\n' "${unit##*/}" "$point"; fi
    done <"$unit"
  done
  # udev's links need no access to the disks, which can hang on a failed one.
  for link in /dev/disk/by-uuid/*; do
    [ -e "$link" ] || continue
    printf 'mounts\tuuid\t%s\t%s\t%s\n' "${link##*/}" "$(stat -L -c %t:%T -- "$link")" "$(readlink -f -- "$link")"
  done
  sed -n '1,4000s/^/mounts\tmounted\t/p' /proc/self/mountinfo
)

# inspect_empty DIR ALL... prints a line if DIR has no data. The line names a file of the same mount that is not weir's, if any.
inspect_empty() (
  dir=$1
  at=$(readlink -m -- "$dir")
  other=$(find "$at" -name lost+found -prune -o -type f ! -name .lock ! -name .weir-reserve -print -quit 2>/dev/null) || true
  if [ -n "$other" ]; then
    # The files are a server's, unless the directory is the root of a file system that no server has been given.
    [ "$(stat -c '%u %m' -- "$at")" = "0 $at" ] || exit 0
  else
    while [ ! -d "$at" ]; do at=${at%/*}; at=${at:-/}; done
    for own do
      shift
      set -- "$@" -o -path "$(readlink -m -- "$own")"
    done
    other=$(find "$(stat -c %m -- "$at")" -xdev \( -name lost+found -o -path /var/lib/weir "$@" \) -prune -o -type f ! -name .weir-reserve -print -quit 2>/dev/null) || true
  fi
  printf 'mounts\tempty\t%s\t%s\n' "$dir" "$(printf %s "$other" | tr '\t\n' '??')"
)
