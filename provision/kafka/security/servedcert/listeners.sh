# Describes the TLS listeners of a running Kafka node. It uses the functions of raftcert's report.sh.
# shellcheck disable=SC2154 # Script sets $all_stores and $renewal_unit

started_at() { # UNIT: the start time of its process; fails if it is not running
  shown=$(systemctl show --property=MainPID,ExecMainStartTimestamp -- "$1") && echo "$shown" | grep -q '^MainPID=[1-9]' &&
    start_time "$shown"
}

entry_of() { # KEY: the listener's entry in a list of NAME:VALUE or NAME://VALUE
  property "$config" "$1" | tr -d ' ' | tr ',A-Z' '\na-z' | sed -n "s|^$listener:/*||p"
}

listeners() { # UNIT PROPERTIES: one line per listener for Parse in script.go
  unit=$1 config=$2 last_read=
  started=$(started_at "$unit") || return 0
  for listener in $(property "$config" listeners | tr ',A-Z' '\na-z' | cut -d: -f1); do
    protocol=$(entry_of listener.security.protocol.map)
    case ${protocol:-$listener} in ssl | sasl_ssl) ;; *) continue ;; esac
    store=$(setting ssl.keystore.location) own=1 replaced=0 waited=0 stored=
    case $store in "${config%/*}"/broker-*.pem) own=0 ;; esac
    changed=$({ stat -c %Z -- "$store" && stat -Lc %Z -- "$store"; } | sort -n | tail -n 1) now=$(date +%s)
    if [ "${changed:-0}" -gt "$started" ] && [ "$changed" -le "$now" ]; then replaced=1; fi
    if [ "$own$replaced" = 11 ] && since=$(started_at "$renewal_unit"); then waited=$((now - (since > changed ? since : changed))); fi
    if [ "$replaced" = 1 ] || [ "$all_stores" = true ]; then # a store that is not PEM costs a JVM
      [ "$store" = "$last_read" ] || chain=$(cached chain "$(stat -Lc '%i %z' -- "$store")" certificates key "$store" | head -n 20 | paste -sd,)
      last_read=$store stored=$chain
    fi
    printf '%s\t' "$unit" "$listener" "$(entry_of listeners)" "$(entry_of advertised.listeners)" "$store" "$stored" "$own" "$replaced" "$waited"
    echo "$now"
  done
}
