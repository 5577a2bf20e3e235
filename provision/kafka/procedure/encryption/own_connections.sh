# Prints the local and remote address of every established TCP connection of a user whose name matches $users.
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin
cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | awk -v users="${users:?}" '
  FILENAME == "/etc/passwd" { split($0, field, ":"); if (field[1] ~ users) own[field[3]]; next }
  $4 == "01" && ($8 in own) { print $2, $3 }' /etc/passwd -
