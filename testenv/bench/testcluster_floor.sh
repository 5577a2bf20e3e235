# Turns a test cluster's machine into its floor: /floor.sh formats the storage, with this script's arguments, and starts the
# broker with the same command line and files. The tests' user becomes a super user, because the floor has no ACLs.
set -eu
config=/etc/weir/kafka/server.properties
pid=$(systemctl show --property=MainPID --value weir-kafka)
java=$(tr '\0' '\n' <"/proc/$pid/cmdline" | sed "/^kafka.Kafka$/,\$d; s/.*/'&'/" | tr '\n' ' ')
echo "$java kafka.tools.StorageTool format --config $config $(printf "'%s' " "$@") && exec $java kafka.Kafka $config" >/floor.sh
kill -STOP "$pid"
sed -i 's/^super.users=/&User:bench;/' $config
find /var/lib/weir/kafka -mindepth 1 -delete
