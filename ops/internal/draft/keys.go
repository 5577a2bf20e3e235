package draft

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/ops/internal/ui"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

// OfferedKey is a host key that a machine presented and that the user has not confirmed yet.
type OfferedKey struct {
	Name, Address string
	key           ssh.PublicKey
}

// Line returns the key in the format used in stack files.
func (o OfferedKey) Line() string { return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(o.key))) }

// Fingerprint returns the key's fingerprint, as printed by ssh-keygen -l.
func (o OfferedKey) Fingerprint() string { return ssh.FingerprintSHA256(o.key) }

func (o OfferedKey) String() string {
	return fmt.Sprintf("%s (%s)  %s %s", o.Name, o.Address, o.key.Type(), o.Fingerprint())
}

// FingerprintCommand is the command to run on a machine to print its host key fingerprint.
const FingerprintCommand = "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub"

// ConfirmKeys shows the offered host keys and prompts the user to confirm them.
func ConfirmKeys(console *ui.Console, offers []OfferedKey) (bool, error) {
	for _, o := range offers {
		fmt.Fprintln(console.Err, o)
	}
	return console.Confirm("Trust these host keys (to verify, run " + FingerprintCommand + " on each machine)?")
}

// scanTimeout limits a host key scan. It allows for a lost packet or two.
const scanTimeout = 10 * time.Second

// ScanKey fetches a machine's host key, through its jump hosts if it has any. The error names the machine.
func ScanKey(ctx context.Context, machines remote.Machines, h remote.Host) (OfferedKey, error) {
	ctx, cancel := timeout.Limit(ctx, scanTimeout)
	defer cancel()
	key, err := machines.ScanKey(ctx, h)
	return OfferedKey{Name: h.Name, Address: h.Address, key: key}, err
}
