// Package distance runs commands as if the machines were far away and behind a firewall. The firewall drops all packets
// except SSH, and a relay delays SSH. Other processes keep their direct access to the machines.
//
// The commands and their children get a supplementary group, which netfilter rules on this host match. The rules cover
// the IPv4 addresses of all Docker networks, so they also apply to machines that are created or restarted later. A
// network namespace would hide this host's loopback services and Docker's bridges from the commands, and netem is not
// available in every kernel.
//
// The relay accepts a connection before it connects to the machine. If the machine refuses it or is unreachable, the
// command therefore sees a reset during the SSH handshake, as it would with a forwarded port.
package distance

import (
	"bufio"
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"syscall"
	"time"
)

//go:embed rules.sh
var rulesScript string

// ErrNotRoot is returned to an ordinary user, who can neither add netfilter rules nor assign a group.
var ErrNotRoot = errors.New("simulating a distant workstation requires root")

// firstGroup is above the group IDs of users. A link adds its relay's port, so that each link has its own group.
const firstGroup = 2_000_000_000

// Link is a firewall and a relay with a fixed delay. It is safe for concurrent use.
type Link struct {
	relay *relay
	// prefix is the command line that runs a program in the link's group.
	prefix []string
	// removeRules returns once the rules are gone.
	removeRules func() error
}

// Open creates a link with the given round-trip time, which may be zero. The link does not outlive the process.
func Open(roundTrip time.Duration) (*Link, error) {
	if os.Geteuid() != 0 {
		return nil, ErrNotRoot
	}
	setpriv, err := exec.LookPath("setpriv")
	if err != nil {
		return nil, err
	}
	r, err := startRelay(roundTrip, originalDestination)
	if err != nil {
		return nil, err
	}
	group := strconv.Itoa(firstGroup + r.port())
	removeRules, err := addRules(group, r.port())
	if err != nil {
		r.close()
		return nil, err
	}
	return &Link{relay: r, prefix: []string{setpriv, "--groups", group, "--"}, removeRules: removeRules}, nil
}

// addRules starts rules.sh, which keeps the rules until its standard input is closed.
func addRules(group string, port int) (remove func() error, err error) {
	var stderr bytes.Buffer
	cmd := exec.Command("sh", "-c", rulesScript)
	cmd.Env = append(os.Environ(), "group="+group, "port="+strconv.Itoa(port))
	cmd.Stderr = &stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // a signal to the test's process group must not reach it
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	remove = func() error {
		_ = stdin.Close() // Wait reports the outcome
		if err := cmd.Wait(); err != nil {
			return fmt.Errorf("change the netfilter rules: %w: %s", err, bytes.TrimSpace(stderr.Bytes()))
		}
		return nil
	}
	if _, err := bufio.NewReader(stdout).ReadString('\n'); err != nil {
		return nil, errors.Join(remove(), io.ErrUnexpectedEOF)
	}
	return remove, nil
}

// Prefix returns the command line that runs a program behind the link. The program keeps the process ID.
func (l *Link) Prefix() []string { return slices.Clone(l.prefix) }

// Wrap puts an unstarted command behind the link, and returns it. A nil link leaves the command unchanged.
func (l *Link) Wrap(cmd *exec.Cmd) *exec.Cmd {
	if l == nil {
		return cmd
	}
	cmd.Args = slices.Concat(l.prefix, []string{cmd.Path}, cmd.Args[1:])
	cmd.Path = l.prefix[0]
	return cmd
}

// Connections returns the number of SSH connections that the commands have attempted, by the machine's IP address.
func (l *Link) Connections() map[string]int { return l.relay.connections() }

// Close removes the rules, and closes all relayed connections.
func (l *Link) Close() error {
	l.relay.close()
	return l.removeRules()
}
