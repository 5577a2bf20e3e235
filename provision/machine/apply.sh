# Defines one idempotent function for each kind of step. The contents of files arrive on standard input, with known
# lengths. Each function flushes its changes before it returns, so after a power failure no file, link or unit refers
# to something that did not reach the disk.
set -eu
export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin DEBIAN_FRONTEND=noninteractive
: "${aside_dir:?}" "${new_prefix:?}" "${unit_dir:?}"
# shellcheck disable=SC2034 # used by the functions that adopt a server
tab=$(printf '\t')
umask 022
exec 3<&0 </dev/null # only take may read the contents
at=   # the path that is being written
part= # a temporary file that has not been renamed yet

# take BYTES copies exactly that many bytes of the contents. head -c could read ahead.
take() { dd bs=65536 count="$1" iflag=fullblock,count_bytes status=none <&3; }

# aside PATH moves an unmanaged file to the same path in a timestamped directory.
aside() {
  if [ ! -e "$1" ] && [ ! -L "$1" ]; then return 0; fi
  to=$aside_dir/$(date +%Y%m%dT%H%M%S)-$$
  (umask 077; mkdir -p "$to${1%/*}")
  mv -T -- "$1" "$to$1"
}

# full succeeds, at most once, if the file system of $at is full, and prints "full FREE bytes|inodes MOUNT".
full() {
  if [ -z "$at" ]; then return 1; fi
  dir=${at%/*}
  while [ ! -d "$dir" ]; do dir=${dir%/*}; dir=${dir:-/}; done
  at=
  mount=$(stat -c %m -- "$dir" 2>/dev/null) || mount=$dir
  # shellcheck disable=SC2046 # four numbers
  set -- $(stat -f -c '%a %S %d %c' -- "$dir")
  if [ $# -ne 4 ]; then return 1; fi
  if [ "$(($1 * $2))" -lt 1048576 ]; then printf 'full %d bytes %s\n' "$(($1 * $2))" "$mount"
  elif [ "$4" -gt 0 ] && [ "$3" -eq 0 ]; then printf 'full 0 inodes %s\n' "$mount"
  else return 1; fi
}

# ended reports a full disk and removes the temporary file after a failure.
ended() {
  status=$?
  if [ "$status" -eq 0 ]; then return 0; fi
  full || true
  if [ -n "$part" ]; then rm -f -- "$part"; fi
}
trap ended EXIT

# make_dirs DIR creates a directory and its parents, and flushes the new entries.
make_dirs() {
  if [ -d "${1:-/}" ]; then return 0; fi
  if [ -L "$1" ]; then # a link to a directory on a disk that was replaced
    set -- "$(readlink -m -- "$1")"
    if [ -L "$1" ]; then echo "$1 is a loop of symbolic links" >&2; return 1; fi
  fi
  make_dirs "${1%/*}"
  mkdir -p "$1"
  sync "${1%/*}/"
}

# put PATH OWNER GROUP MODE SIZE SHA256 [TIME] replaces a file atomically.
put() {
  at=$1
  new=${1%/*}/$new_prefix${1##*/}
  make_dirs "${1%/*}"
  part=$new
  (umask 077; take "$5" >"$new")
  sum=$(sha256sum <"$new")
  if [ "${sum%% *}" != "$6" ]; then
    echo "checksum mismatch in the uploaded file" >&2; return 1
  fi
  chown "$2:$3" "$new"
  chmod "$4" "$new"
  if [ -n "${7-}" ]; then touch -d "@$7" "$new"; fi
  sync "$new"
  if [ -d "$1" ] && [ ! -L "$1" ]; then aside "$1"; fi
  mv -fT -- "$new" "$1"
  sync "${1%/*}/"
  part='' at=''
}

# own PATH OWNER GROUP MODE
own() { chown -h "$2:$3" "$1"; chmod "$4" "$1"; sync "$1"; }

# directory PATH OWNER GROUP MODE
directory() {
  at=$1
  if [ -e "$1" ] && [ ! -d "$1" ]; then aside "$1"; fi
  make_dirs "$1"
  chown "$2:$3" "$1"
  chmod "$4" "$1"
  sync "$1"
  at=
}

# intact checks the working directory against its SHA256SUMS. openssl is several times faster than most builds of
# sha256sum, which decides only if openssl is missing or disagrees.
intact() {
  command -v openssl >/dev/null &&
    [ "$(sed -n 's,^[0-9a-f]\{64\}  ,./,p' SHA256SUMS | tr '\n' '\0' | xargs -0 -r openssl dgst -sha256 -r | sed 's, \*\./,  ,')" = \
      "$(grep '^[0-9a-f]\{64\}  ' SHA256SUMS)" ] ||
    sha256sum --check --strict --quiet SHA256SUMS >&2
}

# damaged PACK removes a corrupt archive, so that the next run uploads it again.
damaged() { rm -f "$1"; echo "$1 was corrupt and has been removed; rerun the command" >&2; }

# unpack DIR SHA256 SIZE TARFLAGS fresh|resumed [PACK] verifies a release and flushes it before renaming it to DIR.
unpack() {
  at=$1 new=${1%/*}/.new-${1##*/}
  rm -rf "$1.old"
  [ "$5" = resumed ] || rm -rf "$new"
  make_dirs "${1%/*}"
  mkdir -p "$new"
  if ! take "$3" | tar "$4" "${6:--}" --blocking-factor=128 -C "$new" --no-same-owner; then
    # Keep the files of an interrupted upload, so that the next run sends only the rest, unless the disk is full.
    if [ -n "${6-}" ]; then
      rm -rf "$new"
      if ! full; then damaged "$6"; return 1; fi
    elif [ "$4" != -xf ] || [ "$(take 1 | wc -c)" -gt 0 ] || full; then rm -rf "$new"; fi
    echo "the release upload is incomplete" >&2; return 1
  fi
  if [ "$(sha256sum <"$new/SHA256SUMS" | cut -c1-64)" != "$2" ] || ! (cd "$new" && intact); then
    rm -rf "$new"
    if [ -n "${6-}" ]; then damaged "$6"; return 1; fi
    echo "the uploaded release does not match the checksums in the lock file" >&2; return 1
  fi
  find "$new" -type d -exec chmod 0755 {} + # tar sets these modes last, so an interrupted upload lacks them
  # sync -f would also write a running broker's logs. Concurrent flushes share the file system's journal commits.
  find "$new" \( -type f -o -type d \) -print0 | xargs -0 -n 16 -P 8 "${weir_sync:-sync}"
  tree "$new" >"$1.tree.new"
  sync "$1.tree.new"
  mv -f "$1.tree.new" "$1.tree" # first, because a release without its fingerprint counts as modified
  sync "${1%/*}/"
  if [ -d "$1" ]; then mv -T "$1" "$1.old"; fi
  mv -T "$new" "$1"
  sync "${1%/*}/"
  rm -rf "$1.old" # a running server keeps the files that it has opened
  find "${1%/*}" -mindepth 1 -maxdepth 1 -name '.new-*' -mtime +7 -exec rm -rf {} + # abandoned uploads
  at=
}

# link PATH TARGET
link() { at=$1; make_dirs "${1%/*}"; ln -sfn "$2" "$1.new"; mv -fT "$1.new" "$1"; sync "${1%/*}/"; at=; }

# mark UNIT records that a unit needs a restart.
mark() { mkdir -p /run/weir/restart; : >"/run/weir/restart/$1"; }

# started UNIT fails with the end of the unit's journal unless the unit is active.
started() {
  if ! systemctl is-active --quiet "$1"; then
    journalctl --unit "$1" --lines 20 --no-pager --output cat >&2 || true
    return 1
  fi
  rm -f "/run/weir/restart/$1"
}

# launch start|restart UNIT also records that weir has started the unit, after its own checks.
launch() {
  mkdir -p /run/weir/started
  touch "/run/weir/started/$2"
  systemctl reset-failed "$2" 2>/dev/null || true
  systemctl "$1" "$2" || true
  started "$2"
}
start() { if waiting "$1"; then launch restart "$1"; else launch start "$1"; fi; }
restart() { launch restart "$1"; }

# flush_units flushes the links that decide which units start at boot, which systemctl does not do.
flush_units() { find "$unit_dir/" -maxdepth 1 -type d -exec "${weir_sync:-sync}" {} +; }

# enable UNIT
enable() { systemctl enable --quiet --no-reload "$1"; flush_units; }

# enabled UNIT... makes systemd load new units. A query loads one unit, which is much faster than a full reload.
enabled() {
  for unit do
    is=$(systemctl show --property=LoadState,UnitFileState,NeedDaemonReload -- "$unit") || is=
    case $is in *LoadState=loaded*) ;; *) is= ;; esac
    case $is in *UnitFileState=enabled*) ;; *) is= ;; esac
    case $is in *NeedDaemonReload=no*) ;; *) systemctl daemon-reload; return ;; esac
  done
}

# stop UNIT also accepts a unit that an interrupted run did not install.
stop() {
  systemctl disable --quiet --now "$1" 2>/dev/null || systemctl stop "$1" || [ "$(systemctl show --property=LoadState --value "$1")" = not-found ]
  systemctl reset-failed "$1" 2>/dev/null || true # systemd keeps a failed unit even after its file is removed
  flush_units
  rm -f "/run/weir/restart/$1"
}

# user NAME HOME
user() {
  at=/etc/passwd
  useradd --system --user-group --home-dir "$2" --no-create-home --shell /usr/sbin/nologin "$1"
  sync /etc # useradd flushes its files, but not their renames
  at=
}
