# shellcheck shell=sh disable=SC2154 # the caller sets sources, release and staged
if ! errors=$(sh "$sources/compile.sh" "$release" "$sources" "$staged/plugin" 2>&1); then
  printf 'cannot compile the Connect plugin of weir: %s\n' "$(printf '%s\n' "$errors" | head -n 3 | tr '\n' ' ' | cut -c1-500)" >&2
  echo 'hint: install a Java runtime that has the modules jdk.compiler and jdk.jartool, such as the one of the distribution' >&2
  exit 1
fi
