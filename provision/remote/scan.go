package remote

import (
	"context"
	"errors"
	"net"

	"golang.org/x/crypto/ssh"
)

// scannedKey aborts a handshake once the machine has presented its host key.
type scannedKey struct{ key ssh.PublicKey }

func (*scannedKey) Error() string { return "host key received" }

// ScanKey returns the host key that a machine presents, without verifying it or sending any credentials. Jump hosts
// are verified as usual. Errors are of type *ConnectError.
func (p *Pool) ScanKey(ctx context.Context, h Host) (ssh.PublicKey, error) {
	if err := h.check(); err != nil {
		return nil, h.connectError(err)
	}
	conn, release, err := connect(ctx, h, p.opts)
	if err != nil {
		return nil, err
	}
	defer release()
	defer conn.Close()
	abort := verifier{algorithms: plainAlgorithms, callback: func(_ string, _ net.Addr, key ssh.PublicKey) error { return &scannedKey{key} }}
	_, err = handshake(ctx, h, p.opts, conn, &login{host: h, verify: abort, creds: new(credentials)})
	if scanned, ok := errors.AsType[*scannedKey](err); ok {
		return scanned.key, nil
	}
	return nil, h.connectError(withProxyStderr(conn.Conn, err))
}
