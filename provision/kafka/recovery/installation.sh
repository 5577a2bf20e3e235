# Prints the facts about a node with the service $unit, the properties file $config, the release $home and the metadata log $log.
: "${unit?}" "${config?}" "${home?}" "${log?}"
user=$(systemctl show --property=User --value "$unit" 2>/dev/null || true)
if [ -n "$user" ]; then printf 'user %s %s\n' "$user" "$(getent passwd "$user" | cut -d: -f6)"; fi
if [ "$(systemctl is-enabled "$unit" 2>/dev/null || true)" = enabled ]; then echo "unit enabled"; fi
for jar in "$home"/libs/kafka-clients-[0-9]*.jar; do
  if [ -f "$jar" ]; then jar=${jar##*/kafka-clients-}; echo "release ${jar%.jar}"; fi
done
if [ -f "$config" ]; then echo "config $(base64 -w 0 -- "$config")"; fi
for f in "$log"/*.log "$log"/*.checkpoint; do
  if [ -f "$f" ]; then echo "file ${f##*/} $(stat -c %s -- "$f")"; fi
done
if [ -f "$log/quorum-state" ]; then echo "epoch $(sed -n 's/.*"leaderEpoch":\([0-9]*\).*/\1/p' "$log/quorum-state")"; fi
