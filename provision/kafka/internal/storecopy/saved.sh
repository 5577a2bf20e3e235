# While a renewed file is rejected, the copies are the only good stores, so they are also kept below $saved for the next boot.
# shellcheck disable=SC2154 # the renewal script sets $mode, $rejected and $saved
restore() { # COPY...
  for copy; do
    if [ ! -e "$copy" ] && [ -s "$saved$copy" ]; then
      # The other nodes still use stores like these, so the rejected files must pass the same checks as before the reboot.
      mkdir -p "${copy%/*}" && cp -p "$saved$copy" "$copy.new" && mv -f "$copy.new" "$copy" && export peers_run=yes
    fi
  done
}
save() { # COPY...
  if [ -z "$rejected" ]; then
    rm -rf "$saved"
    return
  fi
  for copy; do
    if [ -e "$copy" ] && ! cmp -s "$copy" "$saved$copy"; then
      (umask 077 && mkdir -p "$saved${copy%/*}" && cp -p "$copy" "$saved$copy.new" && sync "$saved$copy.new" && mv -f "$saved$copy.new" "$saved$copy") ||
        echo "cannot save $copy, so a reboot would lose it" >&2
    fi
  done
}
if [ "$mode" = stopped ]; then # except at a shutdown, the service is being removed, or saves the copies again when it starts
  case $(systemctl is-system-running) in running | degraded) rm -rf "$saved" ;; esac
  exit 0
fi
