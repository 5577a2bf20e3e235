# Prints a line for each metadata log in the directories "$@" and in those of the installed nodes. Tabs separate its fields: the
# directory, the log's idle seconds with the offset of the latest snapshot, and that snapshot as gzip in base64.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin

for config in "${broker_config:?}" "${controller_config:?}"; do
  if [ -f "$config" ]; then set -- "$@" "$(sed -n 's/^log\.dirs=\([^,]*\).*/\1/p' "$config")"; fi
done

printf '%s/__cluster_metadata-0\n' "$@" | sort -u | while IFS= read -r dir; do
  segment='' snapshot=/dev/null offset=0
  for file in "$dir"/*.log; do if [ -f "$file" ]; then segment=$file; fi; done
  if [ -z "$segment" ]; then continue; fi
  for file in "$dir"/*-*.checkpoint; do
    if [ -f "$file" ]; then snapshot=$file offset=$(basename "$file" | sed 's/^0*\([0-9][0-9]*\)-.*/\1/'); fi
  done
  printf '%s\t%s %s\t' "$dir" $(($(date +%s) - $(stat -c %Y -- "$segment"))) "$offset"
  { gzip -1 <"$snapshot" || kill $$; } | base64 -w 0
  echo
done
