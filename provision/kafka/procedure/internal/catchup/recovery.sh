# Prints the number of bytes that the broker in $unit has read since it started, if it is loading or recovering its
# logs, and otherwise nothing. The threads that do this exist only until all logs are loaded (KIP-831). Unlike the
# broker's log messages, they do not depend on its log level.
set -eu
pid=$(systemctl show --property=MainPID --value -- "${unit:?}")
if [ "$pid" != 0 ] && grep -qs '^log-rec' "/proc/$pid/task/"*/comm; then
  # In a container, root lacks the capability to read this file, but the process's own user can read it.
  sed -n 's/^rchar: //p' "/proc/$pid/io" 2>/dev/null ||
    setpriv --reuid="$(stat -c %u "/proc/$pid")" --regid="$(stat -c %g "/proc/$pid")" --clear-groups \
      sed -n 's/^rchar: //p' "/proc/$pid/io"
fi
