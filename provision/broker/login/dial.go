package login

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"path"
	"slices"
	"time"

	"weir/provision/broker"
	"weir/provision/certificate"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// Dialer connects to brokers and controllers of a closed cluster.
type Dialer struct {
	remote.Dialer
	Operator *Operator
	// Ports are those at which the operator logs in; others are connected to as they are.
	Ports []string
	// Controllers, where it is set, logs in at the other ports, which are those of controllers.
	Controllers *Operator
}

// Own returns a dialer for a cluster with listeners of somebody's own: to the brokers at a port, and to the controllers at any
// other. Config of each machine is the file that [kafka.Spec.LoginFrom] names.
func NewCustomDialer(d remote.Dialer, port string, machines ...Machine) Dialer {
	controllers := slices.Clone(machines)
	for i := range controllers {
		controllers[i].Config, controllers[i].toControllers = path.Join(path.Dir(controllers[i].Config), kafka.ControllerLoginFile), true
	}
	return Dialer{Dialer: d, Operator: NewOperator(machines...), Ports: []string{port}, Controllers: NewOperator(controllers...)}
}

// DialContext connects to host:port and logs in. The certificate is asked for once something
// listens there: before, the machines may have none.
func (d Dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	operator := d.Operator
	if !slices.Contains(d.Ports, port) {
		operator = d.Controllers
	}
	conn, err := d.Dialer.DialContext(ctx, network, address)
	if err != nil || operator == nil {
		return conn, err
	}
	id, err := operator.Identity(ctx)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	ready, err := id.LogIn(ctx, conn, host)
	if err != nil {
		operator.forget()
	}
	return ready, err
}

// LogIn encrypts a connection to a host's broker, and logs in.
func (id Identity) LogIn(ctx context.Context, conn net.Conn, host string) (_ net.Conn, err error) {
	if !id.Plain {
		if conn, err = Secure(ctx, conn, host, id.TLS(host)); err != nil {
			return nil, err
		}
	}
	if id.Password.Mechanism == "" {
		return conn, nil
	}
	if deadline, limited := ctx.Deadline(); limited {
		err = conn.SetDeadline(deadline)
	}
	if err == nil {
		err = broker.Authenticate(conn, "weir", id.Password)
	}
	if err = errors.Join(err, conn.SetDeadline(time.Time{})); err != nil {
		_ = conn.Close()
		return nil, &net.OpError{Op: "dial", Net: conn.RemoteAddr().Network(), Addr: conn.RemoteAddr(), Err: fmt.Errorf("log in as %s: %w", id.Password.User, err)}
	}
	return conn, nil
}

// TLS returns the settings with which the client knows the broker of a host, and the broker knows it.
func (id Identity) TLS(host string) *tls.Config {
	c := &tls.Config{RootCAs: id.Authority, MinVersion: tls.VersionTLS12}
	if len(id.Own.Certificate) > 0 {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &id.Own, nil } // whatever authorities the broker names
	}
	c.InsecureSkipVerify = true //nolint:gosec // VerifyConnection does it, as Java does: a name may be in the subject alone
	if id.AnyName {
		host = ""
	}
	c.VerifyConnection = func(s tls.ConnectionState) error { return certificate.VerifyServer(s, id.Authority, host) }
	return c
}

// Secure has a connection encrypted, and fails where the server is not the one of that host.
func Secure(ctx context.Context, conn net.Conn, host string, config *tls.Config) (net.Conn, error) {
	config = config.Clone()
	config.ServerName = host
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, &net.OpError{Op: "dial", Net: conn.RemoteAddr().Network(), Addr: conn.RemoteAddr(), Err: err}
	}
	return secured, nil
}

// Shown returns the certificate that a server shows at an address, whoever has signed it.
func PeerCertificate(ctx context.Context, d remote.Dialer, address string) (cert *x509.Certificate, err error) {
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close() //nolint:errcheck // it was only looked at
	err = tls.Client(conn, &tls.Config{
		InsecureSkipVerify: true, //nolint:gosec // nothing is sent or believed
		MinVersion:         tls.VersionTLS12,
		VerifyConnection: func(s tls.ConnectionState) error {
			cert = s.PeerCertificates[0]
			return nil
		},
	}).HandshakeContext(ctx)
	if cert != nil { // a server that asks for a certificate may refuse after it has shown its own
		return cert, nil
	}
	return nil, err
}
