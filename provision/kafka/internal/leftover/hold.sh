# Writes a drop-in that raises the broker's settings "$@" to $millis, or removes all such drop-ins if that is 0.
# Each has a new name, because an update that has planned to remove an earlier one does so just before the start.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
if [ ! -f "${unit_file:?}" ] || [ ! -f "${config:?}" ]; then exit 0; fi

if [ "${millis:?}" = 0 ]; then
  rm -f -- "${drop_ins:?}"/weir-hold-*.conf
else
  start=$(grep '^ExecStart=' "$unit_file") overrides=
  for key do
    if awk -F = -v key="$key" -v millis="$millis" '$1 == key && $2 + 0 > millis + 0 { exit 1 }' "$config"; then
      overrides="$overrides --override $key=$millis"
    fi
  done
  mkdir -p -- "${drop_ins:?}"
  file=$drop_ins/weir-hold-$(date +%s%N).conf
  # The drop-in of the start check replaces ExecStart again, and appends the variable.
  printf '[Service]\nEnvironment="%s=%s"\nExecStart=\n%s\n' "${variable:?}" "${overrides# }" "$start$overrides" >"$file"
fi
systemctl daemon-reload
