# recheck_enabled corrects the output of systemctl show. systemd reports a unit as enabled after its link was deleted, until a reload.
recheck_enabled() {
  while IFS= read -r line; do
    case $line in
    Id=*) name=${line#Id=} ;;
    UnitFileState=enabled)
      if [ -f "/etc/systemd/system/${name-}" ] && [ ! -L "/etc/systemd/system/multi-user.target.wants/$name" ]; then
        line=UnitFileState=$(systemctl is-enabled -- "$name" 2>/dev/null || true)
      fi ;;
    esac
    printf '%s\n' "$line"
  done
}
