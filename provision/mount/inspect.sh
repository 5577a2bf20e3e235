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
  if [ -f /etc/fstab ]; then
    while read -r device point _ || [ -n "$device" ]; do
      case $device in '#'*) continue ;; esac
      case $point in /?*) printf 'mounts\tfstab\t%s\n' "$(readlink -m -- "$point")" ;; esac
    done </etc/fstab
  fi
  sed -n '1,4000s/^/mounts\tmounted\t/p' /proc/self/mountinfo
)
