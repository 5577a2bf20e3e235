# fingerprint DIR NAME updates the entries of bin and bin/NAME in a release's fingerprint. It keeps the file's modification
# time, because a service that started before that time counts as outdated.
# shellcheck disable=SC2034 # at is read by the trap in apply.sh
fingerprint() {
  at=$1.tree part=$1.tree.new
  awk -F '\t' -v tool="bin/$2" '$1 != "bin" && $1 != tool' "$1.tree" >"$part"
  tree "$1" | awk -F '\t' -v tool="bin/$2" '$1 == "bin" || $1 == tool' >>"$part"
  sort -o "$part" "$part"
  touch -r "$1.tree" "$part"
  sync "$part"
  mv -f "$part" "$1.tree"
  sync "${1%/*}/"
  part='' at=''
}
