# Prints the denials that the given journalctl options select, newest first. The last line is "end" if it has read all
# entries, and "failed" if journalctl has failed. Every entry starts with its time, so that none can imitate those lines.
export LC_ALL=C
{ journalctl --no-pager --quiet --all --reverse --output short-unix "$@" && echo end || echo failed; } |
  head -n 50000 | grep -a -E '^(end|failed)$| is Denied [oO]peration = ' | head -n 5000 | cut -b -2000
