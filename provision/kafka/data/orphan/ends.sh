# Reads replica directories from standard input, and prints "END EPOCH HIGHEST" for each: its log end offset, the leader epoch of
# its last record, and the highest epoch that it has seen. The checkpoints cannot tell the end, because they lag behind the log, and
# stay ahead of one that has lost its tail. It fails unless $unit is stopped.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
state=$(systemctl show --property=ActiveState --value -- "${unit:?}")
case $state in
inactive | failed) ;;
*) echo "the broker is not stopped" >&2; exit 1 ;;
esac

header=27 # the bytes of a batch, up to and including its last offset delta

# last_indexed SEGMENT SIZE prints the last position in the offset index that has a header. An open index ends in zeros.
last_indexed() {
  od -An -v -w8 -tu4 --endian=big -- "${1%.log}.index" 2>/dev/null |
    awk -v limit="$(($2 - header))" '$2 <= position || $2 > limit + 0 { exit } { position = $2 } END { printf "%.0f", position }'
}

# end_from SEGMENT POSITION prints the offset after the last complete batch, or nothing if there is no batch at the position.
end_from() {
  od -An -v -tu1 -j "$2" -- "$1" | awk -v header="$header" '
    function number(from, count,    i, n) { for (i = from; i < from + count; i++) n = n * 256 + byte[i]; return n }
    {
      for (f = 1; f <= NF; f++) {
        if (at < header) byte[at + 0] = $f
        if (++at == header - 1) {
          size = 12 + number(8, 4)
          if (size < header - 1 || byte[16] > 2 || (found && number(0, 8) < end)) exit
          if (!found++) end = number(0, 8)
        }
        if (at >= header - 1 && at == size) {
          end = number(0, 8) + 1 + (byte[16] == 2 ? number(23, 4) : 0)
          at = 0
        }
      }
    }
    END { if (found) printf "%.0f", end }'
}

# log_end REPLICA prints the end of the last segment that has data. Without one, the log ends where its first segment begins.
log_end() {
  name=$(find "$1" -maxdepth 1 -name '*.log' -size +0c -printf '%f\n' | sort | tail -n 1)
  end=
  if [ -n "$name" ]; then
    end=$(end_from "$1/$name" "$(last_indexed "$1/$name" "$(stat -c %s -- "$1/$name")")")
    [ -n "$end" ] || end=$(end_from "$1/$name" 0)
  else
    name=$(find "$1" -maxdepth 1 -name '*.log' -printf '%f\n' | sort | head -n 1)
  fi
  echo "${end:-${name%.log}}"
}

while IFS= read -r replica; do
  end=$(log_end "$replica")
  # A leader records its epoch before it has written anything.
  cat -- "$replica/leader-epoch-checkpoint" 2>/dev/null |
    awk -v end="$end" 'NF == 2 { highest = $1; if ($2 < end + 0) last = $1 } END { printf "%.0f %d %d\n", end, last, highest }'
done
