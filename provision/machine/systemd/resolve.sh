# Written by weir; changes by hand are undone.
# Usage: resolve.sh once|watch SLICE NAME...
# Lets the services in SLICE exchange packets with the addresses of the names, and with the machine's name servers,
# which they need to resolve the names themselves. With watch, it follows changes of the addresses.
set -eu
mode=$1 slice=$2
shift 2
cache=${TMPDIR:-/tmp} # private to the unit

# A lookup that fails keeps the name's last addresses, so that an outage of DNS does not cut existing connections.
addresses_of() { # NAME
  found=$(timeout 10 getent ahosts "$1" | cut -d ' ' -f 1)
  if [ -n "$found" ]; then echo "$found" >"$cache/name-$1"; fi
  cat "$cache/name-$1" 2>/dev/null || echo "cannot resolve $1" >&2
}

update() { # NAME...
  for name; do addresses_of "$name" >"$cache/found-$name" & done
  wait
  allowed=$({
    sed -n 's/^nameserver[[:space:]]*\([^[:space:]%#;]*\).*/\1/p' /etc/resolv.conf || true
    for name; do cat "$cache/found-$name"; done
  } | grep -xE '([0-9]{1,3}\.){3}[0-9]{1,3}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+' | sort -u | paste -sd ' ' -)
  if [ -f "$cache/allowed" ] && [ "$allowed" = "$(cat "$cache/allowed")" ]; then return; fi
  systemctl set-property --runtime "$slice" IPAddressAllow= "IPAddressAllow=$allowed"
  echo "$allowed" >"$cache/allowed"
  echo "allowed: $allowed"
}

update "$@"
while [ "$mode" = watch ]; do
  sleep 15
  update "$@"
done
