package storecopy

import _ "embed"

//go:embed saved.sh
var savedFunctions string

//go:embed watch.sh
var watchFunction string

// renewalScript copies key stores that are new and valid, and has the running servers read them: Kafka reloads a store
// when its location is set again. The dynamic setting is then deleted, because it would override server.properties.
const renewalScript = `#!/bin/sh
# Written by weir; changes by hand are undone.
# Validates the key stores and trust stores of the Kafka nodes, copies them to where the nodes' user can read them, and has
# running nodes reload them. A file that is rejected never replaces its copy. With "copy", the reload is left to the next run.
set -u
export LC_ALL=C PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin KAFKA_HEAP_OPTS=-Xmx128m
umask 022
mode=${1:-} status=0 unchecked= rejected= saved=%[6]s
%[7]smkdir -p %[2]s
exec 9<%[2]s
flock 9
%[4]svalidate() { # SOURCE FILE...: puts the accepted stores below $work/accepted. Java runs only if one of the files has changed
  if [ "$(sha256sum -- "$@" 2>&1)" = "$(cat %[2]s/validated 2>/dev/null)" ]; then return; fi
  (umask 077; sha256sum -- "$@" >"$work/sums" 2>&1)
  store_check refresh "$1" >"$work/findings"
  case $? in
  0) if [ ! -s "$work/findings" ]; then [ -d "$work/accepted" ] || mv "$work/sums" %[2]s/validated; return; fi ;;
  %[5]d) unchecked=yes; echo 'Java has no module jdk.compiler: the stores are copied without validation' >&2; return ;;
  esac
  sed 's/^new./rejected: /' "$work/findings" >&2
  rejected=yes
  [ "$mode" = copy ] || status=1
}
take() { # COPY FILE...
  copy=$1
  shift
  if [ -e "$work/accepted$copy" ]; then set -- "$work/accepted$copy"; elif [ -e "$copy" ] && [ -z "$unchecked" ]; then return; fi
  mkdir -p "${copy%%/*}"
  if ! (umask 077; cat -- "$@" >"$copy.new") || [ ! -s "$copy.new" ]; then
    rm -f "$copy.new"
    status=1
  elif cmp -s "$copy.new" "$copy"; then
    rm -f "$copy.new"
  else
    chown %[1]s: "$copy.new"
    chmod 0400 "$copy.new"
    if [ -e "$copy" ]; then touch %[2]s/new-broker %[2]s/new-controller; fi
    mv -f "$copy.new" "$copy"
  fi
}
tell() { # NAME UNIT ID LOGIN OPTION ADDRESS SETTING...
  new=%[2]s/new-$1 unit=$2 id=$3 login=$4 option=$5 address=$6
  shift 6
  if [ "$mode" = copy ] || [ ! -e "$new" ] || ! systemctl is-active --quiet "$unit"; then return; fi
  printf '%%s\n' "$@" >"$new"
  names=$(cut -d= -f1 "$new" | paste -sd,)
  set -- %[3]s "$option" "$address" --command-config "$login" --entity-type brokers --entity-name "$id" --alter
  if "$@" --add-config-file "$new" && "$@" --delete-config "$names"; then rm -f "$new"; else status=1; fi
}
`

// unitFile runs the script as root, because no other user can read all of the files. Its start timeout covers
// compiling and running the checker, which get two minutes each.
const unitFile = `[Unit]
Description=Certificates of the Kafka servers, which are renewed elsewhere
StartLimitIntervalSec=0

[Service]
RuntimeDirectory=weir-kafka
RuntimeDirectoryMode=0755
RuntimeDirectoryPreserve=restart
ExecStartPre=%[1]s copy
TimeoutStartSec=300
ExecStart=/bin/sh -c 'while sleep 300; do %[1]s; done'
ExecStopPost=-%[1]s stopped
Restart=always
RestartSec=30
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
`
