package unit

import (
	"fmt"
	"strings"

	"weir/provision/remote"
)

// StartCheck is the substate that weir gives a unit whose main process is a check that holds its server back. systemd shows
// such a unit as running, with a status text that starts with waitingPrefix.
const StartCheck = "start-check"

const waitingPrefix = "waiting: "

// StatusText makes that property of a unit safe to print. The limit allows for the longest topic name.
func StatusText(value string) string { return fmt.Sprintf("%.500s", remote.Plain(value)) }

// State returns the state of a unit's server, given the unit's ActiveState, SubState and StatusText.
func State(active, sub, status string) (string, string) {
	if active == "active" && strings.HasPrefix(status, waitingPrefix) {
		return "activating", StartCheck
	}
	return active, sub
}

// WaitingFunction defines a shell function that succeeds if a unit is in the substate [StartCheck].
const WaitingFunction = `waiting() {
  case $(systemctl show --property=StatusText --value -- "$1" 2>/dev/null) in '` + waitingPrefix + `'*) systemctl is-active --quiet -- "$1" ;; *) return 1 ;; esac
}
`
