package testenv

import (
	"context"
	"fmt"
	"io"
	"net/netip"
	"strings"

	"github.com/moby/moby/client"
	tcexec "github.com/testcontainers/testcontainers-go/exec"

	"github.com/moby/moby/api/types/container"
)

// The faults below are injected through the Docker engine and depend only on the machine's kernel, so they also
// work on an unresponsive machine.

// ExecError is returned when a command in a machine exits with a non-zero code.
type ExecError struct {
	Command []string
	// Code is the exit code.
	Code int
	// Output holds the command's stdout and stderr.
	Output string
}

// Error returns the command, its exit code and its output.
func (e *ExecError) Error() string {
	return fmt.Sprintf("%s: exit code %d: %s", strings.Join(e.Command, " "), e.Code, strings.TrimSpace(e.Output))
}

// Exec runs a command as root in the machine, bypassing sshd, and returns its combined stdout and stderr. If
// the command fails, the error is an ExecError. Exec is meant for tests that break SSH; all other callers
// should use SSH.
func (m Machine) Exec(ctx context.Context, command ...string) (string, error) {
	var output string
	err := m.withContainer(ctx, func(e *engine, id string) (err error) {
		output, err = e.exec(ctx, id, command...)
		return err
	})
	return output, err
}

// Pause freezes all processes on the machine until Unpause is called. To its peers, the machine keeps its
// connections open but stops responding.
func (m Machine) Pause(ctx context.Context) error {
	return m.withContainer(ctx, func(e *engine, id string) error {
		_, err := e.api.ContainerPause(ctx, id, client.ContainerPauseOptions{})
		return err
	})
}

// Unpause resumes the paused processes.
func (m Machine) Unpause(ctx context.Context) error {
	return m.withContainer(ctx, func(e *engine, id string) error {
		_, err := e.api.ContainerUnpause(ctx, id, client.ContainerUnpauseOptions{})
		return err
	})
}

// Stop shuts the machine down gracefully and keeps its data. Ensure starts it again.
func (m Machine) Stop(ctx context.Context) error {
	return m.withContainer(ctx, func(e *engine, id string) error {
		_, err := e.api.ContainerStop(ctx, id, client.ContainerStopOptions{})
		return err
	})
}

// Kill simulates a power failure by killing all processes at once. Ensure starts the machine again.
func (m Machine) Kill(ctx context.Context) error {
	return m.withContainer(ctx, func(e *engine, id string) error {
		_, err := e.api.ContainerKill(ctx, id, client.ContainerKillOptions{Signal: "SIGKILL"})
		return err
	})
}

// Start starts a stopped or killed machine without waiting for it to boot.
func (m Machine) Start(ctx context.Context) error {
	return m.withContainer(ctx, func(e *engine, id string) error {
		_, err := e.api.ContainerStart(ctx, id, client.ContainerStartOptions{})
		return err
	})
}

// Console returns the last lines of the machine's console output, with control sequences removed.
func (m Machine) Console(ctx context.Context) (string, error) {
	var text string
	err := m.withContainer(ctx, func(e *engine, id string) error {
		text = e.console(ctx, id)
		return nil
	})
	return text, err
}

// cutChain is the iptables chain that holds only the rules added by Cut, so that Heal can flush it without
// affecting other rules.
const cutChain = "WEIR-CUT"

// Cut simulates a network partition by silently dropping all packets between the machine and peers, in both
// directions. With no peers, it isolates the machine completely. Cuts accumulate until Heal is called or the
// machine restarts.
func (m Machine) Cut(ctx context.Context, peers ...string) error {
	if len(peers) == 0 {
		peers = []string{"0.0.0.0/0"}
	}
	script := []string{
		"iptables -w -N " + cutChain + " 2>/dev/null || true",
		"iptables -w -C INPUT -j " + cutChain + " 2>/dev/null || iptables -w -I INPUT -j " + cutChain,
		"iptables -w -C OUTPUT -j " + cutChain + " 2>/dev/null || iptables -w -I OUTPUT -j " + cutChain,
		// A network partition does not affect the machine's traffic to itself.
		"iptables -w -A " + cutChain + " -s 127.0.0.0/8 -j RETURN",
		fmt.Sprintf("iptables -w -A %s -s %s -d %[2]s -j RETURN", cutChain, m.Address),
	}
	for _, peer := range peers {
		if _, err := netip.ParseAddr(peer); err != nil {
			if _, err := netip.ParsePrefix(peer); err != nil {
				return fmt.Errorf("partition machine %s: %q is not an IP address or CIDR prefix", m.Name, peer)
			}
		}
		script = append(script,
			fmt.Sprintf("iptables -w -A %s -s %s -j DROP", cutChain, peer),
			fmt.Sprintf("iptables -w -A %s -d %s -j DROP", cutChain, peer))
	}
	_, err := m.Exec(ctx, "sh", "-ec", strings.Join(script, "\n"))
	return err
}

// Heal removes all network partitions that Cut created on the machine.
func (m Machine) Heal(ctx context.Context) error {
	_, err := m.Exec(ctx, "sh", "-c", "! iptables -w -L "+cutChain+" -n >/dev/null 2>&1 || iptables -w -F "+cutChain)
	return err
}

// withContainer connects to the engine and calls do with the ID of the machine's container.
func (m Machine) withContainer(ctx context.Context, do func(e *engine, id string) error) error {
	e, err := open(ctx)
	if err != nil {
		return err
	}
	defer e.close()
	c, err := e.find(ctx, m.Stack, m.Name)
	if err == nil && c == nil {
		err = fmt.Errorf("container %s does not exist", containerName(m.Stack, m.Name))
	}
	if err == nil {
		err = do(e, c.ID)
	}
	if err != nil {
		return fmt.Errorf("machine %s: %w", m.Name, err)
	}
	return nil
}

func (e *engine) exec(ctx context.Context, id string, command ...string) (string, error) {
	c, err := e.tc.ContainerFromType(ctx, container.Summary{ID: id})
	if err != nil {
		return "", err
	}
	// Without the Multiplexed option, each chunk of output is preceded by the engine's 8-byte header.
	code, r, err := c.Exec(ctx, command, tcexec.Multiplexed())
	if err != nil {
		return "", err
	}
	output, err := io.ReadAll(r)
	if err == nil && code != 0 {
		err = &ExecError{Command: command, Code: code, Output: string(output)}
	}
	return string(output), err
}
