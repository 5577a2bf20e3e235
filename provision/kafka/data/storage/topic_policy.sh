# Prints the parts of the stored metadata that hold the cleanup settings of $topic and of the brokers, oldest first. Each line
# has the name of a source and base64. Both formats store strings verbatim, and grep -z splits them at zero bytes.
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
: "${topic:?}"

# stored SNAPSHOT LOGS prints the newest snapshot and all logs, which the two commands list from oldest to newest.
stored() { { "$1" | tail -n 1; "$2"; } | xargs -r -d '\n' cat --; }

kraft_snapshots() { find "$metadata" -maxdepth 1 -name '*.checkpoint' | sort; }
kraft_logs() { find "$metadata" -maxdepth 1 -name '*.log' | sort; }
for dir do
  metadata=$dir/__cluster_metadata-0
  if [ ! -d "$metadata" ] || [ -z "$(kraft_logs)" ]; then continue; fi
  printf 'kraft %s\n' "$(stored kraft_snapshots kraft_logs | grep -zaF -e cleanup.policy -e remote.storage.enable | grep -zaF -e "$topic" -e log.cleanup.policy | base64 -w 0)"
done

by_time() { find "$1/version-2" -maxdepth 1 -name "$2" -printf '%T@ %p\n' | sort -n | cut -d ' ' -f 2-; }
zookeeper_snapshots() { by_time "$zookeeper_dir" 'snapshot.*'; }
zookeeper_logs() { by_time "${log_dir:-$zookeeper_dir}" 'log.*'; }
if [ -n "${zookeeper_dir-}" ]; then
  log_dir=$(sed -n 's/^dataLogDir=//p' "${zookeeper_config:?}")
  # A path is followed by the four bytes of its data's length.
  printf 'zookeeper %s\n' "$(stored zookeeper_snapshots zookeeper_logs | grep -zaF -A 4 --no-group-separator -e "/config/topics/$topic" -e /config/brokers/ | base64 -w 0)"
fi

if [ -f "${broker_config-}" ]; then printf 'file %s\n' "$(grep '^log\.cleanup\.policy' "$broker_config" | base64 -w 0)"; fi
