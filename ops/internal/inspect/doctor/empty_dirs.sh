# Prints each argument that is missing, or is a directory with nothing but lost+found and the reserve.
for dir do
  if [ ! -e "$dir" ] || { entry=$(find "$dir/" -mindepth 1 -maxdepth 1 ! -name lost+found ! -name .weir-reserve -print -quit) && [ -z "$entry" ]; }; then
    printf '%s\n' "$dir"
  fi
done
