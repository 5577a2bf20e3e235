# Prints each of the given properties files that exists, as one line of base64.
for file; do
  [ -f "$file" ] || continue
  base64 -w 0 -- "$file" || exit
  echo
done
