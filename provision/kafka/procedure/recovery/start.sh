# Starts the service $unit and prints "started", unless it is running.
if ! systemctl is-active --quiet "${unit:?}"; then
  systemctl start "$unit"
  echo started
fi
