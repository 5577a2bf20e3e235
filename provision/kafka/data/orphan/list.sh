# Lists the replicas of the broker in $unit, unless it is in KRaft mode. It prints "broker ID ZOOKEEPER", and then
# "replica DIRECTORY BYTES TOPIC-ID EPOCH OFFSET" for each one, separated by tabs. OFFSET is its highest checkpointed offset.
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
set -f
config=$(systemctl show --property=ExecStart -- "${unit:?}" | sed -n 's|.*kafka-server-start\.sh \(/[^ ]*\) .*|\1|p')
if [ ! -f "$config" ]; then exit 0; fi
roles= dirs= id= ensemble=
while IFS= read -r line; do
  case $line in
  process.roles=*) roles=${line#*=} ;;
  log.dirs=*) dirs=${line#*=} ;;
  broker.id=*) id=${line#*=} ;;
  zookeeper.connect=*) ensemble=${line#*=} ;;
  esac
done <<END
$(sed '/^#/d; s/[[:space:]]*,[[:space:]]*/,/g' -- "$config")
END
if [ -n "$roles" ] || [ -z "$dirs" ]; then exit 0; fi
printf 'broker\t%s\t%s\n' "$id" "$ensemble"
IFS=,
# shellcheck disable=SC2086 # split at the commas
find -H $dirs -mindepth 1 -maxdepth 2 \( -name '*.log' -o -name 're*-offset-checkpoint' \) -printf '%h\t%f\t%s\n' 2>/dev/null |
  awk -F '\t' '
    function word_of_last_line(file, n,    line, word) {
      while ((getline line <file) > 0) split(line, word, " ")
      close(file)
      return word[n]
    }
    $2 ~ /\.log$/ { bytes[$1] += $3; next }
    {
      file = $1 "/" $2
      while ((getline line <file) > 0) if (split(line, w, " ") == 3 && w[3] + 0 > offset[dir = $1 "/" w[1] "-" w[2]]) offset[dir] = w[3] + 0
      close(file)
    }
    END {
      for (dir in bytes) printf "replica\t%s\t%.0f\t%s\t%d\t%.0f\n", dir, bytes[dir],
        word_of_last_line(dir "/partition.metadata", 2), word_of_last_line(dir "/leader-epoch-checkpoint", 1), offset[dir]
    }'
