# Prints the user and the working directory of $unit, the files that would prevent its next start and, if $crashed is true, the
# lines of its journal that mark starts and exits. It needs the functions of the unit's files.sh.
set -eu
user=$(systemctl show --property=User --value -- "${unit:?}")
dir=$(systemctl show --property=WorkingDirectory --value -- "$unit")
printf 'user %s\ndir %s\n' "$user" "$dir"
installation "$dir"

# inaccessible PATH [OPTION...] tolerates files that the store removes during the search.
inaccessible() {
  [ ! -e "$1" ] || find -H "$@" -ignore_readdir_race -name lost+found -prune -o \
    \( -type d ! -perm -u+rwx -o ! -perm -u+r -o -name LOCK ! -perm -u+w -o ! -user "$user" \) -printf 'inaccessible %p\n' -quit
}
[ -d "$dir" ] || echo "missing $dir"
inaccessible "$dir" -maxdepth 0
inaccessible "$dir/state"
if [ -n "${token-}" ] && [ -e "$dir/$token" ]; then
  inaccessible "$dir/$token"
  find -H "$dir/$token" -size "-${min_token:?}c" -printf 'short %p\n'
fi

if [ "${crashed:?}" = true ]; then
  journal=$(journalctl --unit "$unit" --lines 2000 --no-pager --all --output cat)
  printf '%s\n' "$journal" | grep -aE '^weir-[a-z]+ .*: topic |^time=[^ ]+ level=(ERROR|INFO msg="state loaded") |^[^ (]+: Main process exited' |
    tail -n 12 | cut -c1-16000 | sed 's/^/log /'
fi
