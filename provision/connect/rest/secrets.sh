# Prints the path and the encoded content of the file $client, and of each properties file in $dir.
for file in "${client?}" "${dir?}"/*.properties; do
  [ ! -f "$file" ] || printf '%s %s\n' "$file" "$(base64 -w0 <"$file")"
done
