# shellcheck shell=sh disable=SC2154
# Creates, reads or removes ($action) the marker of a due afterRestart hook, which holds the invocation ID of $unit.
set -eu
marker=/var/lib/weir/after-restart-due
invocation() { systemctl show --property=InvocationID "$unit"; }
case $action in
create)
  mkdir -p "${marker%/*}"
  invocation >"$marker"
  sync "$marker" "${marker%/*}"
  ;;
read)
  [ -e "$marker" ] || exit 0
  if [ "$(cat "$marker")" = "$(invocation)" ]; then echo unchanged; else echo restarted; fi
  ;;
remove) rm -f "$marker" ;;
esac
