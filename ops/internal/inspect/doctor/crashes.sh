# Prints the last line in the journal of $unit that names a known cause of a crash, unless the service has since crashed without one.
export LC_ALL=C
journalctl --unit "${unit:?}" --since=-15min --no-pager --output cat 2>/dev/null |
  grep -aE -e 'java\.lang\.(OutOfMemoryError|UnsupportedClassVersionError)|java\.net\.BindException|: Main process exited, ' \
    -e 'AccessDeniedException: /|\(Permission denied\)|Error while reading checkpoint file /' \
    -e 'Invalid cluster\.id in: ' | cut -c1-600 |
  awk '/: Main process exited, / { cause = current; current = ""; next } { cause = current = $0 } END { print cause }'
