# Stops the calculator in $unit, and replaces its $requests and their $outcome with the file $request, which holds $from.
# Exits with $too_old if the program does not know the outcome's file. Commits have no order that a version could show.
set -eu
dir=$(systemctl show --property=WorkingDirectory --value -- "${unit:?}")
[ -d "$dir" ] || { echo "the working directory of the job does not exist" >&2; exit 1; }
program=$(systemctl show --property=ExecStart --value -- "$unit" | sed -n 's/^{ path=\([^ ]*\) .*/\1/p')
if ! grep -qaF -- "${outcome:?}" "$program"; then
  echo "the installed job binary is too old to support this rebuild" >&2
  exit "${too_old:?}"
fi
# Otherwise, a process that is starting could take the request, and be restarted before it has reported the outcome.
systemctl stop -- "$unit"
systemctl reset-failed -- "$unit" || : # resets the count of restarts; an unloaded unit has none
for name in ${requests:?} "$outcome"; do
  rm -f -- "$dir/$name"
done
umask 022
set -C
printf '%s' "${from-}" >"$dir/${request:?}"
