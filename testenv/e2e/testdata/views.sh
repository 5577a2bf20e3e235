# Usage: views.sh BOOTSTRAP PROPERTIES SERIES
#
# Runs on a broker's machine, and prints the cluster as Kafka's own tools show it. It omits the IDs of topics.
set -eu
file=$(mktemp)
printf '%s\n' "$2" >"$file"
server=$1
series=$3
pid=$(systemctl show --property=MainPID --value weir-kafka)
libs=$(tr '\0' '\n' <"/proc/$pid/cmdline" | grep -m 1 'libs/\*')

# tool CLASS ARGUMENT...
tool() {
    class=$1
    shift
    echo "== ${class##*.} $*"
    java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$libs" "$class" \
        --bootstrap-server "$server" --command-config "$file" "$@" >"$file.out" 2>"$file.err" || {
        cat "$file.out" "$file.err"
        exit 1
    }
    sed -E 's/TopicId: [^[:space:]]+//' "$file.out" | sort
}

tools=org.apache.kafka.tools
configs=$tools.ConfigCommand
if [ "$series" = 3.9 ]; then configs=kafka.admin.ConfigCommand; fi
tool $tools.TopicCommand --describe
if grep -q Partition "$file.out"; then tool $tools.GetOffsetShell; fi
tool $tools.TransactionsCommand list
for type in brokers users clients ips; do
    tool "$configs" --describe --entity-type $type
done
tool "$configs" --describe --entity-type brokers --entity-default
if [ "$series" = 3.9 ]; then
    tool $tools.consumer.group.ConsumerGroupCommand --list
else
    tool $tools.GroupsCommand --list
    tool "$configs" --describe --entity-type groups
    tool "$configs" --describe --entity-type client-metrics
fi
if grep -q SASL "$file"; then tool $tools.AclCommand --list; fi
