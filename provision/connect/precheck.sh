# Refuses a plan if the worker could not compile the metrics endpoint when it starts.
if ! errors=$(sh "$staged$script" "$release" "$staged$source" "$staged/classes" 2>&1); then
  printf 'cannot compile the metrics endpoint of the Connect worker: %s\n' "$(printf '%s\n' "$errors" | head -n 3 | tr '\n' ' ' | cut -c1-500)" >&2
  echo 'hint: install a Java runtime that has the module jdk.compiler, such as openjdk-17-jre-headless' >&2
  exit 1
fi
