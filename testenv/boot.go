package testenv

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"golang.org/x/crypto/ssh"

	"weir/provision/remote/timeout"
)

const (
	// bootTimeout bounds the time from container start to a successful SSH login. That takes about 1s for one
	// machine, and a few seconds for several machines on a busy host.
	bootTimeout = 90 * time.Second
	// loginTimeout bounds a single login attempt, so that a lost packet cannot stall the boot for longer.
	loginTimeout = 30 * time.Second
	// bootPoll is the interval between login attempts.
	bootPoll = 50 * time.Millisecond
	// consoleLines is the number of console lines to include in an error.
	consoleLines = "40"
)

// BootError is returned when a machine fails to boot.
type BootError struct {
	Machine string
	// Err is the cause: the container exited, or no login succeeded before the timeout.
	Err error
	// Console holds the last lines of the machine's console output.
	Console string
}

// Error returns the cause, followed by the last lines of console output.
func (e *BootError) Error() string {
	return fmt.Sprintf("failed to boot: %v\n  last console output:\n    %s", e.Err, strings.ReplaceAll(e.Console, "\n", "\n    "))
}

// Unwrap returns the cause.
func (e *BootError) Unwrap() error { return e.Err }

// boot starts a container, whatever its current state. It returns once k.user can log in with the client key, the
// machine presents the expected host key, and systemd has finished booting.
func (e *engine) boot(ctx context.Context, s Spec, netCfg netConfig, c container.InspectResponse, k keys, progress func(string)) error {
	if c.State.Paused {
		if _, err := e.api.ContainerUnpause(ctx, c.ID, client.ContainerUnpauseOptions{}); err != nil {
			return fmt.Errorf("unpause container: %w", err)
		}
	}
	if c.State.Running && tryLogin(ctx, netCfg, k) == nil {
		return nil
	}
	var ok bool
	var err error
	if c.State.Status != container.StateCreated { // the check takes as long as the installation
		ok, err = e.hasKeys(ctx, c.ID, k)
	}
	if err == nil && !ok {
		err = e.installKeys(ctx, c.ID, k)
	}
	if err != nil {
		return err
	}
	switch {
	case !c.State.Running:
		report(progress, "machine %s: starting", s.Name)
		if _, err := e.api.ContainerStart(ctx, c.ID, client.ContainerStartOptions{}); err != nil {
			return &BootError{Machine: s.Name, Err: err, Console: e.console(ctx, c.ID)}
		}
	case !ok: // the local keys were regenerated; restart sshd to load the new ones
		if _, err := e.exec(ctx, c.ID, "systemctl", "restart", "ssh.service"); err != nil {
			return err
		}
	}
	if err := e.waitForLogin(ctx, netCfg, c.ID, k); errors.Is(err, errOtherLoopback) {
		return err
	} else if err != nil {
		return &BootError{Machine: s.Name, Err: err, Console: e.console(ctx, c.ID)}
	}
	return nil
}

// waitForLogin polls until a login succeeds. It fails early if the container exits.
func (e *engine) waitForLogin(ctx context.Context, netCfg netConfig, id string, k keys) error {
	ctx, cancel := timeout.LimitTo(ctx, bootTimeout, "SSH login did not succeed within")
	defer cancel()
	for began, listening := time.Now(), false; ; {
		err := tryLogin(ctx, netCfg, k)
		if err == nil {
			return nil
		}
		if netCfg.ssh.Addr().IsLoopback() && errors.Is(err, syscall.ECONNREFUSED) && time.Since(began) > timeout.Scaled(ctx, publishTimeout) {
			if listening {
				return errOtherLoopback
			}
			_, inactive := e.exec(ctx, id, "systemctl", "is-active", "ssh.service")
			listening = inactive == nil
		}
		state, inspectErr := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
		if inspectErr == nil && !state.Container.State.Running {
			return fmt.Errorf("the container exited with code %d %s", state.Container.State.ExitCode, state.Container.State.Error)
		}
		if cause := pause(ctx, bootPoll); cause != nil {
			return fmt.Errorf("%w; last attempt: %w", cause, err)
		}
	}
}

// tryLogin logs in and waits for systemd to finish booting. An open port or an sshd banner is not
// enough, because logins are refused while a machine is booting or shutting down.
func tryLogin(ctx context.Context, netCfg netConfig, k keys) error {
	ctx, cancel := timeout.Limit(ctx, loginTimeout)
	defer cancel()
	address := netCfg.ssh.String()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() }) // the x/crypto handshake does not take a context
	defer stop()
	c, channels, requests, err := ssh.NewClientConn(conn, address, &ssh.ClientConfig{
		User:            k.user,
		Auth:            []ssh.AuthMethod{ssh.PublicKeys(k.client.signer)},
		HostKeyCallback: ssh.FixedHostKey(k.host.signer.PublicKey()),
	})
	if err != nil {
		return err
	}
	sshClient := ssh.NewClient(c, channels, requests)
	defer sshClient.Close()
	session, err := sshClient.NewSession()
	if err != nil {
		return err
	}
	return checkBooted(session.Output(awaitBoot))
}

// awaitBoot is a script that prints systemd's state once it has booted, or after 10s. It avoids `systemctl
// is-system-running --wait`, which hangs forever if the boot finishes just as it starts listening.
//
// The mount command is for containers created by earlier versions, which do not make their root mount shared at
// startup. See initCommand.
const awaitBoot = `mount --make-rshared / 2>/dev/null
for i in $(seq 100); do
	state=$(systemctl is-system-running)
	case $state in initializing | starting) sleep 0.1 ;; *) break ;; esac
done
echo "$state"`

// checkBooted interprets the output of awaitBoot. A previously used machine may have units that fail or wait
// for other machines. Those are not this package's concern, so "degraded" is accepted, as is "starting" after
// the script's full wait.
func checkBooted(output []byte, err error) error {
	switch state := strings.TrimSpace(string(output)); state {
	case "running", "degraded", "starting":
		return nil
	default:
		return errors.Join(fmt.Errorf("unexpected systemd state %q", state), err)
	}
}

// controlSequence matches the color codes and cursor movements in console output, including sequences that were
// cut short when systemd truncated a line to the screen width.
var controlSequence = regexp.MustCompile(`\x1b\[[0-9;?]*[a-zA-Z]?|[\x00-\x09\x0b-\x1f]`)

// console returns the last lines of the machine's output since it was last started.
func (e *engine) console(ctx context.Context, id string) string {
	ctx, cancel := timeout.Limit(context.WithoutCancel(ctx), engineTimeout)
	defer cancel()
	logs, err := e.api.ContainerLogs(ctx, id, client.ContainerLogsOptions{ShowStdout: true, ShowStderr: true, Tail: consoleLines})
	if err != nil {
		return "(unavailable: " + err.Error() + ")"
	}
	defer logs.Close()
	text, _ := io.ReadAll(io.LimitReader(logs, 64<<10))
	if len(text) == 0 {
		return "(empty)"
	}
	return strings.TrimSpace(controlSequence.ReplaceAllString(string(text), ""))
}
