# Requests a reload of the key stores that the broker reads in place, if one has changed since the broker started or last
# reloaded. Kafka would also accept a key that does not match its certificate, so they are validated first.
# shellcheck disable=SC2154 # $mode, $no_compiler and $work belong to the renewal script
watch_stores() { # DIR UNIT SOURCE FILE...
  dir=$1 unit=$2 source=$3
  shift 3
  if [ "$mode" = copy ] || ! systemctl is-active --quiet "$unit"; then return; fi
  started=$(date -d "$(TZ=UTC systemctl show --property=ExecMainStartTimestamp --value "$unit")" +%s)
  changed=$({ stat -c %Z -- "$@"; stat -Lc %Z -- "$@"; } | sort -n | tail -n 1)
  version="$started $(sha256sum -- "$@" 2>&1)"
  if [ "${changed:-0}" -le "$started" ] || [ "$version" = "$(cat "$dir/watched" 2>/dev/null)" ]; then return; fi
  store_check verify "$source" >"$work/findings"
  case $? in 0 | "$no_compiler") ;; *) printf 'installed\tthe key stores could not be validated\n' >"$work/findings" ;; esac
  if sed -n 's/^installed./rejected: /p' "$work/findings" | grep . >&2; then
    exit 1 # a reload for one of the copies would load these stores too
  fi
  touch "$dir/new-broker"
  (umask 077; printf '%s\n' "$version" >"$dir/watched")
}
