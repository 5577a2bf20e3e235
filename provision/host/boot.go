package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v5"
	"golang.org/x/crypto/ssh"

	"weir/provision/message/hint"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

const (
	// bootTimeout limits the wait for a new machine. cloud-init may upgrade all packages and then reboot.
	bootTimeout = 15 * time.Minute
	// loginTimeout limits how long a machine may reject the login or present the wrong host key. sshd can start before
	// cloud-init has installed the keys and the sudo rules, but that takes seconds.
	loginTimeout = 2 * time.Minute
	// maxBootPause is the longest pause between attempts. sshd blocks a client that fails to log in more often
	// (PerSourcePenalties).
	maxBootPause = 10 * time.Second
)

// cloudInitFailed is the output of the script if cloud-init reports an error.
const cloudInitFailed = "cloud-init-failed"

// cloudInitScript waits for cloud-init if it is enabled, in which case its systemd generator has created its runtime
// directory before sshd started. The exit status 2 means that it finished with warnings. A higher one means that a
// reboot killed the command.
func (b Boot) cloudInitScript() string {
	return "[ -d " + remote.Quote(cmp.Or(b.cloudInitDir, "/run/cloud-init")) + ` ] && command -v cloud-init >/dev/null || exit 0
cloud-init status --wait >/dev/null
status=$?
case $status in
0 | 2) ;;
1) echo ` + cloudInitFailed + ` ;;
*) exit $status ;;
esac
`
}

// Boot waits for a new machine.
type Boot struct {
	Pool remote.Machines
	// TrustOnFirstUse accepts the host key that the machine presents, instead of verifying it.
	TrustOnFirstUse bool
	// Waiting, if not nil, is called with the reason after each failed attempt.
	Waiting func(error)

	// cloudInitDir replaces the runtime directory of cloud-init in tests.
	cloudInitDir string
}

// Wait returns once the machine accepts the login and cloud-init, if the machine uses it, has finished. With
// TrustOnFirstUse, it returns the host key of that login, in authorized_keys format.
func (b Boot) Wait(ctx context.Context, h remote.Host) (hostKey string, err error) {
	limit := timeout.Scaled(ctx, bootTimeout)
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var firstRejection time.Time
	last := fmt.Errorf("cloud-init is still running on machine %s", h.Name)
	pauses := backoff.NewExponentialBackOff()
	pauses.MaxInterval = maxBootPause
	hostKey, err = backoff.Retry(bounded, func() (string, error) {
		key, err := b.attempt(bounded, h)
		switch {
		case err == nil || bounded.Err() != nil:
			return key, err
		case isRejection(err):
			if firstRejection.IsZero() {
				firstRejection = time.Now()
			}
			if time.Since(firstRejection) > timeout.Scaled(ctx, loginTimeout) {
				return "", backoff.Permanent(err)
			}
		case !isBooting(err):
			return "", backoff.Permanent(err)
		}
		if last = err; b.Waiting != nil {
			b.Waiting(err)
		}
		return "", err
	}, backoff.WithBackOff(pauses), backoff.WithMaxElapsedTime(0))
	if err != nil && ctx.Err() == nil && bounded.Err() != nil {
		return "", fmt.Errorf("machine %s is not ready after %s: %w", h.Name, limit, last)
	}
	return hostKey, err
}

// attempt scans the key each time, because cloud-init replaces the keys that an image contains.
func (b Boot) attempt(ctx context.Context, h remote.Host) (hostKey string, err error) {
	if b.TrustOnFirstUse {
		key, err := b.Pool.ScanKey(ctx, h)
		if err != nil {
			return "", err
		}
		hostKey = strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
		h.HostKey = hostKey
	}
	res, err := b.Pool.On(h).Run(ctx, remote.Script{Step: "wait for cloud-init", Text: b.cloudInitScript(), Root: true, Limit: 1 << 10})
	if err != nil {
		return "", err
	}
	if strings.Contains(string(res.Stdout), cloudInitFailed) { // a data volume may not be mounted
		return "", hint.Wrap(fmt.Errorf("cloud-init failed on machine %s", h.Name),
			"run cloud-init status --long on the machine; fix the cause, then reboot or replace the machine")
	}
	return hostKey, nil
}

// isBooting reports whether err may be caused by a machine that is starting or rebooting. The script always succeeds,
// unless it is killed or the login shell is refused (pam_nologin).
func isBooting(err error) bool {
	return errors.As(err, new(*remote.UnreachableError)) || errors.As(err, new(*remote.LostError)) || errors.As(err, new(*remote.CommandError))
}

// isRejection reports whether a machine responded, but not with the expected identity or permissions.
func isRejection(err error) bool {
	return errors.As(err, new(*remote.AuthError)) || errors.As(err, new(*remote.HostKeyError)) || errors.As(err, new(*remote.SudoError))
}
