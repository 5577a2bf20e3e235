# shellcheck shell=sh disable=SC2154
# Reports the log cleaner of the broker $pid, which runs as $unit with the log directories "$@". Unless $seconds is 0, it
# searches the journal of that process for that many seconds, newest entries first.
export LC_ALL=C
# Linux limits thread names to 15 bytes. Java cuts off the end, or the middle since JDK-8368124. The scheduler's threads
# show that the names have one of these forms.
cat "/proc/$pid"/task/*/comm 2>/dev/null |
  awk '/^kafka-l(og-clean|\.\.)/ { n++ } /^kafka-s(cheduler|\.\.)/ { named = 1 } END { if (named) print "threads\t" n + 0 }'
if [ "$seconds" -gt 0 ]; then
  invocation=$(systemctl show --value --property=InvocationID -- "$unit")
  timeout "$seconds" journalctl "_SYSTEMD_INVOCATION_ID=$invocation" --reverse --no-pager --output short-unix 2>/dev/null |
    grep -aF -e ') as uncleanable' -e 'Starting the log cleaner' -e ' logs in ' |
    sed -nE -e 's/^([0-9]+)\..* WARN .*Marking its partition \(([A-Za-z0-9._-]+-[0-9]+)\) as uncleanable.*/uncleanable \1 \2/p' \
      -e 's/.* INFO .*Starting the log cleaner.*/started/p' -e 's/.* INFO .*Loaded [0-9]+ logs in .*/loaded/p' |
    while read -r event time partition; do
      if [ "$event" != uncleanable ]; then echo "$event"; continue; fi
      # Kafka forgets the mark when the replica is deleted or moved. It writes partition.metadata once for each replica.
      for dir; do
        [ -d "$dir/$partition" ] || continue
        created=$(stat -c %Y -- "$dir/$partition/partition.metadata" 2>/dev/null) || created=0
        if [ "$created" -le "$time" ]; then printf 'uncleanable\t%s\n' "$partition"; fi
      done
    done
fi
echo end
