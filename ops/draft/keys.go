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

	"weir/ops/ui"
	"weir/provision/remote"
	"weir/provision/timeout"
)

// Offer is the host key that a machine offers, and that nobody has confirmed yet.
type Offer struct {
	Name, Address string
	key           ssh.PublicKey
}

// Line returns the key as a stack file has it.
func (o Offer) Line() string { return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(o.key))) }

// Fingerprint returns the key's, as ssh-keygen -l shows it.
func (o Offer) Fingerprint() string { return ssh.FingerprintSHA256(o.key) }

func (o Offer) String() string {
	return fmt.Sprintf("%s (%s)  %s %s", o.Name, o.Address, o.key.Type(), o.Fingerprint())
}

// OwnKey is the command that shows a machine's own key, on that machine.
const FingerprintCommand = "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub"

// ConfirmKeys shows the keys that machines offer, and asks whether they are theirs.
func ConfirmKeys(console *ui.Console, offers []Offer) (bool, error) {
	for _, o := range offers {
		fmt.Fprintln(console.Err, o)
	}
	return console.Confirm("Are these the machines' own keys (on each: " + FingerprintCommand + ")?")
}

// scanTimeout limits the request for a machine's host key, with a lost packet or two.
const scanTimeout = 10 * time.Second

// errSeen ends a handshake once the host key is known.
var errSeen = errors.New("key seen")

// ScanKey asks a machine for its host key. Port 0 is SSH's own.
func ScanKey(ctx context.Context, name, host string, port int) (Offer, error) {
	ctx, cancel := timeout.Limit(ctx, scanTimeout)
	defer cancel()
	offer, address := Offer{Name: name, Address: host}, net.JoinHostPort(host, strconv.Itoa(cmp.Or(port, remote.DefaultPort)))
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
