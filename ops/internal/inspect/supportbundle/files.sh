# Prints the configuration files under the given paths. Files that exist to hold secrets are only listed, because no filter
# recognizes a secret under an arbitrary name, or in a binary key store. So is any other private file of an unknown type.
# shellcheck disable=SC2154 # the caller defines show, and the variables that name the secrets files
find "$@" -type f -size -256k 2>/dev/null | sort | head -n 100 | while IFS= read -r file; do
  case $file in
  */"$secrets_name" | "$connectors_dir"/*.properties | "$workers_login" | /etc/weir/job-*/* | *.p12 | *.jks) show ls -l "$file" ;;
  *.properties | *.conf | *.cfg | *.json | *.xml) show cat "$file" ;;
  *) if [ -n "$(find "$file" -perm -o=r)" ]; then show cat "$file"; else show ls -l "$file"; fi ;;
  esac
done
echo
