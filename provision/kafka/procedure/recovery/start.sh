# Starts the service $unit and prints "started", unless it is running. It first touches the file $marker, if that is set.
if ! systemctl is-active --quiet "${unit:?}"; then
  if [ -n "${marker?}" ]; then mkdir -p -- "${marker%/*}" && touch -- "$marker"; fi
  systemctl start "$unit"
  echo started
fi
