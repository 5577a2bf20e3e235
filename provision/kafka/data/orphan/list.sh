# Lists the replicas of the broker in $unit, unless it is in KRaft mode. It prints "broker ID ZOOKEEPER", "cluster ID" for each
# log directory, and "replica DIRECTORY TOPIC-ID" for each replica, separated by tabs.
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
find -H $dirs -mindepth 1 -maxdepth 2 \( -name '*.log' -o -name meta.properties \) -printf '%h\t%f\n' 2>/dev/null |
  awk -F '\t' '
    function value(file, key,    line, found) {
      while ((getline line <file) > 0) if (index(line, key) == 1) found = substr(line, length(key) + 1)
      close(file)
      return found
    }
    $2 == "meta.properties" { printf "cluster\t%s\n", value($1 "/" $2, "cluster.id="); next }
    !seen[$1]++ { printf "replica\t%s\t%s\n", $1, value($1 "/partition.metadata", "topic_id: ") }'
