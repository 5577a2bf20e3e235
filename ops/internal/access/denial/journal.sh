# Prints the denials and failed logins that the given journalctl options select, newest first. The last line is "end" if
# it has read all entries, and "failed" if journalctl has failed. Every entry starts with its time, so that none can
# imitate those lines. Failed logins have their own limit, so that a client that retries cannot hide the denials.
export LC_ALL=C
login='] Failed (re-)?authentication with '
{ journalctl --no-pager --quiet --all --reverse --output short-unix "$@" && echo end || echo failed; } |
  head -n 50000 | grep -a -E "^(end|failed)\$| is Denied [oO]peration = |$login" | cut -b -2000 |
  awk -v login="$login" '$0 !~ login || ++logins <= 1000' | head -n 5000
