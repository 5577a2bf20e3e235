# Prints the state of $unit, and then the file $outcome in its working directory, if that exists. In this order, a
# process that writes the file and exits is never seen without it.
set -eu
for property in ActiveState NRestarts; do
  systemctl show --property="$property" --value -- "${unit:?}"
done
file=$(systemctl show --property=WorkingDirectory --value -- "$unit")/${outcome:?}
if [ -f "$file" ] && [ ! -L "$file" ]; then
  head -c 65536 -- "$file"
fi
