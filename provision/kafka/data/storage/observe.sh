# Prints one tab-separated line for each fact about the node with the log directories "$@". Follows own_vote.sh.
: "${config?}" "${unit?}" "${home?}" "${pending?}" "${recovery?}" "${bootstrap?}" "${state?}"
value() { sed -n "s/^$1=//p" "$2" 2>/dev/null | head -n 1; }
records() {
  if [ -n "$(find "$1/__cluster_metadata-0" -name '*.log' -size +0c 2>/dev/null)" ]; then printf 'records\t%s\n' "$1"; fi
}

user=$(systemctl show --property=User --value "$unit" 2>/dev/null)
if [ -n "$user" ]; then printf 'user\t%s\t%s\n' "$user" "$(getent passwd "$user" | cut -d: -f6)"; fi
if [ "$(systemctl is-enabled "$unit" 2>/dev/null)" = enabled ]; then echo enabled; fi
printf 'state\t%s\n' "$(if waiting "$unit"; then echo activating; else systemctl is-active "$unit" 2>/dev/null; fi)"
if [ -e "$pending" ]; then echo pending; fi
if [ -f "$config" ]; then printf 'config\t%s\n' "$(base64 -w 0 -- "$config")"; fi

set +f
if [ -n "$home" ]; then
  printf 'link\t%s\n' "$(readlink -- "$home")"
  for jar in "$home"/libs/kafka-clients-[0-9]*.jar; do
    if [ -f "$jar" ]; then jar=${jar##*/kafka-clients-}; printf 'release\t%s\n' "${jar%.jar}"; fi
  done
fi
for f in "$1"/__cluster_metadata-0/*.log "$1"/__cluster_metadata-0/*.checkpoint; do
  # A running node deletes old files at any time.
  if [ -f "$f" ] && size=$(stat -c %s -- "$f" 2>/dev/null); then printf 'file\t%s\t%s\n' "${f##*/}" "$size"; fi
done
set -f
if [ -f "$state" ]; then printf 'epoch\t%s\n' "$(sed -n 's/.*"leaderEpoch":\([0-9]*\).*/\1/p' "$state")"; fi
if own_vote; then echo voted; fi
if [ -n "$(ls -A -- "$1" 2>/dev/null)" ]; then echo occupied; fi

roles=$(value 'process\.roles' "$config")
for d in "$@"; do
  m=$d/meta.properties
  if [ -f "$m" ]; then
    node=$(value 'node\.id' "$m")
    if [ -z "$node" ] && [ -n "$roles" ]; then node=$(value 'broker\.id' "$m"); fi # it came from ZooKeeper
    printf 'formatted\t%s\t%s\t%s\t%s\n' "$d" "$(value 'cluster\.id' "$m")" "$node" "$(value 'directory\.id' "$m")"
    if [ -f "$d/$recovery" ]; then printf 'recovering\t%s\n' "$(head -n 1 -- "$d/$recovery")"; fi
    if [ -z "$roles" ] && [ -f "$d/__cluster_metadata-0/leader-epoch-checkpoint" ] && [ ! -f "$d/__cluster_metadata-0/quorum-state" ]; then echo restored; fi
  else # an interrupted format leaves these
    # shellcheck disable=SC2010 # the names are only displayed
    strange=$(ls "$d" 2>/dev/null | grep -vE '^(__cluster_metadata-0|bootstrap\.checkpoint.*|meta\.properties\..*)$' | head -n 3 | tr -c '[:graph:]' ' ')
    if [ -n "$strange" ]; then printf 'strange\t%s\t%s\n' "$d" "$strange"; fi
  fi
  if [ -d "$d/__cluster_metadata-0" ]; then echo log; fi
  records "$d"
  for f in $bootstrap; do
    if [ -f "$d/$f" ]; then printf 'bootstrap\t%s\t%s\n' "$d" "$(head -c 8192 -- "$d/$f" | base64 -w 0)"; fi
  done
done

if [ -z "$roles" ]; then exit 0; fi
echo installed
if [ -n "$(value 'controller\.quorum\.voters' "$config")" ]; then echo listed; fi
now=$(value 'log\.dirs' "$config")
IFS=,
for d in $now; do
  for w in "$@"; do if [ "$w" = "$d" ]; then continue 2; fi; done
  if [ -f "$d/meta.properties" ]; then printf 'leaves\t%s\t%s\n' "$(value 'cluster\.id' "$d/meta.properties")" "$d"; fi
  records "$d"
done
