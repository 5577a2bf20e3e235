package machine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"weir/provision/machine/process"
	"weir/provision/remote"
)

// StoppedServers returns the servers that the steps stop so that weir's services can replace them.
func StoppedServers(steps []Step) (servers []process.Java) {
	for _, s := range steps {
		if s.Kind == "process" && s.process != nil {
			servers = append(servers, *s.process)
		}
	}
	return servers
}

// returnFunctions are the shell functions that restart a server the same way that it was originally started.
const returnFunctions = `by_hand() { # what remember has kept, below $former
  { read -r uid; read -r gid; } <"$former/ids"
  IFS=: read -r soft hard <"$former/files" || true
  output=$(cat "$former/output")
  [ -f "$output" ] || output=/dev/null
  cd "$(cat "$former/dir")"
  { ulimit -S -n "$soft" && ulimit -H -n "$hard"; } 2>/dev/null || true
  exec 3<&- 8>&-
  xargs -0 -x -a "$former/command" setpriv --reuid="$uid" --regid="$gid" --init-groups env -i </dev/null >>"$output" 2>&1
}
again() { # CLASS CONFIG PID UNIT KEEPER NAME FILE
  former=/run/weir/former/$3
  case $5 in
  supervisord) rm -f "$7"; supervisorctl start "$6" >/dev/null ;;
  runit) rm -f "$7"; sv up "$6" >/dev/null ;;
  *)
    if [ -z "$4" ]; then (by_hand)
    else
      if [ -e "$former/enabled" ]; then systemctl enable --quiet "$4"; fi
      systemctl start "$4"
    fi ;;
  esac
  tries=0
  until tr '\0' ' ' <"/proc/$(pgrep -n -f -- " $1 $2" || echo none)/cmdline" 2>/dev/null | grep -q java; do
    tries=$((tries + 1))
    if [ "$tries" -gt 100 ]; then echo "$1 $2 failed to start" >&2; return 1; fi
    sleep 0.1
  done
}
`

// RollBackAdoption rolls back a failed adoption. It stops the services that replaced servers and restarts those servers
// on their data.
func RollBackAdoption(ctx context.Context, r remote.Runner, p Plan, servers []process.Java) error {
	_, err := r.Run(ctx, remote.Script{Step: "restarting the original server", Text: returnScript(p, servers), Root: true})
	return err
}

func returnScript(p Plan, servers []process.Java) string {
	var b strings.Builder
	b.WriteString(applyPrelude + takeoverFunctions + returnFunctions)
	for _, v := range p.desired.Services {
		if v.Takeover != nil && slices.ContainsFunc(servers, v.Takeover.matches) {
			fmt.Fprintf(&b, "stop %s\n", remote.Quote(v.Unit))
		}
	}
	for _, f := range p.formers {
		fmt.Fprintf(&b, "%s\n", f.command())
	}
	for _, j := range servers {
		config := ""
		if len(j.Args) > 0 {
			config = j.Args[0]
		}
		fmt.Fprintf(&b, "again %s\n", remote.QuoteAll(j.Main, config, fmt.Sprint(j.PID), j.Unit, j.Supervisor.Program, j.Supervisor.Name, j.Supervisor.File))
	}
	return b.String()
}
