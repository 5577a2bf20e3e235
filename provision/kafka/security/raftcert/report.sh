# Reports which certificates the Raft client of a running Kafka node loaded. A store that has not changed since the
# process started is what it loaded. With $save set, that result is kept in $records, so it outlives the next renewal.
export LC_ALL=C TZ=UTC

property() { # FILE KEY
  found=
  while IFS= read -r line; do
    case $line in "$2="*) found=${line#*=} ;; esac
  done <"$1"
  case $found in *\\*) printf '%s\n' "$found" | sed 's/\\\(.\)/\1/g' ;; *) printf '%s\n' "$found" ;; esac
}

setting() { # KEY: its value for the controller listener
  value=$(property "$config" "listener.name.$listener.$1")
  [ -n "$value" ] || value=$(property "$config" "$1")
  case $value in
  '${'*:*:*'}') value=${value#*:} value=${value%?}; property "${value%:*}" "${value##*:}" ;;
  *) printf '%s\n' "$value" ;;
  esac
}

certificates() { # key|trust FILE: base64 DER, one certificate per line
  if grep -q -e '-----BEGIN CERTIFICATE-----' "$2"; then
    cat "$2"
  else
    password=$(setting "ssl.$1store.password") entry=trustedCertEntry
    [ "$1" = trust ] || entry=PrivateKeyEntry
    java=$(readlink -f "$(command -v java)")
    PASSWORD=$password "${java%/*}/keytool" -J-Xmx64m -J-Duser.language=en -list -rfc -keystore "$2" ${password:+-storepass:env PASSWORD} </dev/null |
      awk -v entry="$entry" '/^Entry type:/ { wanted = $3 == entry } wanted'
  fi | awk '{ gsub(/[ \t\r]/, "") } /-ENDCERTIFICATE-/ { print der; inside = 0 } inside { der = der $0 } /-BEGINCERTIFICATE-/ { inside = 1; der = "" }' | grep .
}

trusted() { # FILE: its certificates, regardless of the order and the encoding of the store
  list=$(certificates trust "$1") && printf '%s\n' "$list" | sort -u
}

presents_certificate() { # succeeds if the controller listener asks for client certificates
  [ ! -e "${config%/*}/$client_auth_file" ] || return 0
  auth=$(property "$config" "listener.name.$listener.ssl.client.auth")
  if [ -z "$auth" ] && [ "$protocol" = ssl ]; then auth=$(property "$config" ssl.client.auth); fi # KIP-684
  case $(printf %s "$auth" | tr -d ' \t' | tr A-Z a-z) in '' | none) return 1 ;; esac
}

# The validity period is the first two UTCTime or GeneralizedTime values of a certificate (RFC 5280, 4.1). Reading them
# directly needs neither openssl, which a machine may lack, nor a JVM on every check.
validity() { # CERTIFICATE: notBefore and notAfter in Unix seconds
  printf '%s\n' "$1" | base64 -d | grep -aoE "$(printf '\027\015[0-9]{12}Z|\030\017[0-9]{14}Z')" | head -n 2 | tr -cd '0-9\n' |
    sed -E 's/^[0-4].{11}$/20&/; s/^.{12}$/19&/; s/^999912.*/99991201000000/' | # uutils rejects the last day of 9999
    sed -E 's/^(....)(..)(..)(..)(..)(..)$/\1-\2-\3 \4:\5:\6/' | date -f - +%s
}

start_time() { # PROPERTIES: ExecMainStartTimestamp in Unix seconds, without the weekday that old versions of uutils reject
  date -d "$(echo "$1" | sed -En 's/^ExecMainStartTimestamp=([A-Za-z]{3} )?//p')" +%s
}

# An intermediate CA can expire before the leaf. One that had expired before the start, such as an old cross-signed
# root, is evidently not needed.
chain_validity() { # CERTIFICATE...: sets not_before and not_after
  for certificate; do
    set -- $(validity "$certificate")
    [ $# -eq 2 ] || return 1
    if [ "$not_after" -eq 0 ]; then
      not_before=$1 not_after=$2
    elif [ "$2" -gt "$started" ] && [ "$2" -lt "$not_after" ]; then
      not_after=$2
    fi
  done
}

cached() { # NAME VERSION COMMAND...: the command's output, computed once per version
  record=$records/$unit.$1 version=$2
  shift 2
  if [ -f "$record" ] && { read -r known && [ "$known" = "$version" ] && cat; } <"$record"; then return; fi
  output=$("$@") || return
  if [ -n "$save" ]; then printf '%s\n%s\n' "$version" "$output" >"$record.$$" && mv -f "$record.$$" "$record"; fi
  printf '%s\n' "$output"
}

if_unchanged() { # FILE CONTENT: the content, if the file has not changed since the start
  [ -n "$2" ] && [ "$(stat -Lc %Z "$1")" -le "$started" ] && printf '%s\n' "$2"
}

report() { # UNIT PROPERTIES: one line for Parse in raftcert.go; nothing if the node is down or its Raft client has no TLS
  unit=$1 config=$2 not_before=0 not_after=0 estimated=0 trust_changed=0 trust_unknown=0 key_store= chain= loaded_chain= trust= loaded_trust=
  shown=$(systemctl show --property=MainPID,InvocationID,ExecMainStartTimestamp -- "$unit") || return 0
  pid=$(echo "$shown" | sed -n 's/^MainPID=//p') invocation=$(echo "$shown" | sed -n 's/^InvocationID=//p')
  [ "${pid:-0}" != 0 ] && [ -f "$config" ] || return 0
  started=$(start_time "$shown")
  listener=$(property "$config" controller.listener.names | cut -d, -f1 | tr A-Z a-z)
  case ,$(property "$config" listener.security.protocol.map | tr A-Z a-z), in
  *",$listener:ssl,"*) protocol=ssl ;;
  *",$listener:sasl_ssl,"*) protocol=sasl_ssl ;;
  *) return 0 ;;
  esac

  if presents_certificate; then key_store=$(setting ssl.keystore.location); fi
  trust_store=$(setting ssl.truststore.location)
  if [ -n "$key_store" ]; then
    chain=$(cached chain "$(stat -Lc '%i %z' "$key_store")" certificates key "$key_store")
    loaded_chain=$(cached loaded-chain "$invocation" if_unchanged "$key_store" "$chain") || estimated=1
  fi
  if [ -n "$trust_store" ]; then
    trust=$(cached cas "$(stat -Lc '%i %z' "$trust_store")" trusted "$trust_store")
    loaded_trust=$(cached loaded-cas "$invocation" if_unchanged "$trust_store" "$trust") || [ -z "$trust" ] || trust_unknown=1
    if [ -n "$trust" ] && [ -n "$loaded_trust" ] && [ "$trust" != "$loaded_trust" ]; then trust_changed=1; fi
  fi
  : "${loaded_chain:=$chain}"
  chain_validity $loaded_chain || not_before=0 not_after=0

  # The key store was replaced before it could be recorded. Assume that the node started with the shortest remaining validity
  # that is not overdue, and never with more than the known certificate has.
  if [ "$estimated" = 1 ] && [ "$not_after" -gt 0 ]; then
    remaining=$(((not_after - not_before) / overdue_divisor))
    case $key_store in /run/*) [ "$remaining" -le "$overdue_max" ] || remaining=$overdue_max ;; esac # not issued by ops up
    not_before=$started
    [ $((started + remaining)) -ge "$not_after" ] || not_after=$((started + remaining))
  fi
  set -- $loaded_chain
  loaded_leaf=${1-}
  set -- $chain
  printf '%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n' "$unit" "$(date +%s)" "$not_before" "$not_after" "$estimated" "$trust_changed" "$key_store" "$loaded_leaf" "${1-}" "$trust_unknown"
}
