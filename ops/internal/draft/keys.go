package draft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"

	"weir/ops/internal/ui"
	"weir/provision/remote"
	"weir/provision/timeout"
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

// errSeen aborts the handshake once the host key has been received.
var errSeen = errors.New("host key received")

// ScanKey fetches a machine's host key. A port of 0 means the default SSH port.
func ScanKey(ctx context.Context, name, host string, port int) (OfferedKey, error) {
	ctx, cancel := timeout.Limit(ctx, scanTimeout)
	defer cancel()
	offer, address := OfferedKey{Name: name, Address: host}, net.JoinHostPort(host, strconv.Itoa(cmp.Or(port, remote.DefaultPort)))
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return offer, err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	defer stop()
	_, _, _, err = ssh.NewClientConn(conn, address, &ssh.ClientConfig{
		HostKeyAlgorithms: []string{ssh.KeyAlgoED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoRSASHA512},
		HostKeyCallback: func(_ string, _ net.Addr, key ssh.PublicKey) error {
			offer.key = key
			return errSeen
		},
	})
	if offer.key == nil {
		return offer, err
	}
	return offer, nil
}
