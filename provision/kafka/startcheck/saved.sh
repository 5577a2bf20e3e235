# Prints the path of each file of saved records in the log directories in "$@". If the name has only the beginning of
# the topic, a tab and the whole topic follow. No key or value is printed.
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
find -H "$@" -mindepth 1 -maxdepth 1 -type f -name 'weir-saved.*.jsonl.gz' 2>/dev/null | while IFS= read -r file; do
  case ${file##*/} in
  *'~'*) printf '%s\t%s\n' "$file" "$(gzip -dc -- "$file" | head -c 300 | cut -d '"' -f 4 | head -n 1)" ;;
  *) printf '%s\n' "$file" ;;
  esac
done
