# Prints the first lines of the journal of $unit after $cursor that mark a start, a running job, an error or an exit.
set -eu
journal=$(journalctl --unit "${unit:?}" --after-cursor "${cursor:?}" --no-pager --all --output cat)
printf '%s\n' "$journal" |
  grep -aE '^weir-[a-z]+ .*: topic |^time=[^ ]+ level=(ERROR|INFO msg=("state loaded"|running)) |^[^ (]+: Main process exited' |
  head -n 12 | cut -c1-16000
