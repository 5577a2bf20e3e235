# Prints whether the worker has a restart pending, and then its settings in $file. Prints nothing if it is not installed.
[ -e "${file:?}" ] || exit 0
if [ -e "${pending:?}" ]; then echo pending; else echo loaded; fi
cat "$file"
