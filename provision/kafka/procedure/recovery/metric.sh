# Writes the current time to $file as the metric $metric, for the node exporter's textfile collector.
umask 022
printf '%s %s\n' "${metric:?}" "$(date +%s)" >"${file:?}.new"
mv -f -- "$file.new" "$file"
