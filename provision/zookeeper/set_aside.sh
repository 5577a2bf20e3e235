# Renames the directories "$@" of the stopped member in $unit. They stay on their file system, so that each rename is atomic.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
case $(systemctl show --property=ActiveState --value -- "${unit:?}") in
inactive | failed) ;;
*) echo "$unit is not stopped" >&2; exit 1 ;;
esac
for dir do
  case $dir in /*/version-2) ;; *) echo "$dir is not a ZooKeeper directory" >&2; exit 1 ;; esac
  if [ -e "$dir" ]; then
    mv -T -- "$dir" "$dir${suffix:?}"
    sync "${dir%/*}/"
  fi
done
