# Stops the calculator in $unit, and replaces its $requests with the file $request, which holds $from. Prints a cursor of the
# journal. Exits with $too_old if the program does not contain the text $feature.
set -eu
dir=$(systemctl show --property=WorkingDirectory --value -- "${unit:?}")
[ -d "$dir" ] || { echo "the working directory of the job does not exist" >&2; exit 1; }
program=$(systemctl show --property=ExecStart --value -- "$unit" | sed -n 's/^{ path=\([^ ]*\) .*/\1/p')
grep -qaF -- "${feature:?}" "$program" || { echo "the installed job binary is too old to support this rebuild" >&2; exit "${too_old:?}"; }
cursor=$(journalctl --lines 1 --show-cursor --no-pager --output cat | tail -n 1)
# Otherwise, a process that is starting could take the request, and be restarted before it has logged the outcome.
systemctl stop -- "$unit"
for name in ${requests:?}; do
  rm -f -- "$dir/$name"
done
umask 022
set -C
printf '%s' "${from-}" >"$dir/${request:?}"
printf '%s\n' "${cursor#-- cursor: }"
