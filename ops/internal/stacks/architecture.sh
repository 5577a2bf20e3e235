# Prints the CPU architecture by the name that the stack file uses. It needs no privileges.
case $(uname -m) in
  x86_64) echo amd64 ;;
  aarch64) echo arm64 ;;
esac
