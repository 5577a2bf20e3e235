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

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/rawrequest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
)

// Dialer connects and authenticates to the brokers and controllers of a secured cluster.
type Dialer struct {
	remote.Dialer
	Operator *Operator
	// Ports lists the ports on which Operator authenticates.
	Ports []string
	// Controllers, if set, authenticates on all other ports, which belong to controllers. If it is nil, those
	// connections are not authenticated.
	Controllers *Operator
}

// NewCustomDialer returns a dialer for a cluster with custom listeners. port is the brokers' port, and any
// other port is treated as a controller's. Each machine's Config must be the file named by
// [kafka.Spec.LoginFrom].
func NewCustomDialer(d remote.Dialer, port string, machines ...Machine) Dialer {
	controllers := slices.Clone(machines)
	for i := range controllers {
		controllers[i].Config, controllers[i].toControllers = path.Join(path.Dir(controllers[i].Config), kafka.ControllerLoginFile), true
	}
	return Dialer{Dialer: d, Operator: NewOperator(machines...), Ports: []string{port}, Controllers: NewOperator(controllers...)}
}

// DialContext connects to a host:port address and authenticates. It reads the credentials only after the
// connection succeeds, because the machines may not have them until a server is running.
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
	ready, err := id.Authenticate(ctx, conn, host)
	if err != nil {
		operator.forget()
	}
	return ready, err
}

// Authenticate performs the TLS handshake and SASL authentication on a connection to the given host, as far as the
// identity requires them.
func (id Identity) Authenticate(ctx context.Context, conn net.Conn, host string) (_ net.Conn, err error) {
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
		err = adminapi.Authenticate(conn, "weir", id.Password)
	}
	if err = errors.Join(err, conn.SetDeadline(time.Time{})); err != nil {
		_ = conn.Close()
		return nil, &net.OpError{Op: "dial", Net: conn.RemoteAddr().Network(), Addr: conn.RemoteAddr(), Err: fmt.Errorf("authenticate as %s: %w", id.Password.User, err)}
	}
	return conn, nil
}

// TLS returns the configuration that verifies the given host's certificate and presents the client certificate.
func (id Identity) TLS(host string) *tls.Config {
	c := &tls.Config{RootCAs: id.RootCAs, MinVersion: tls.VersionTLS12}
	if len(id.Certificate.Certificate) > 0 {
		c.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &id.Certificate, nil } // send the certificate regardless of the CAs that the broker lists
	}
	c.InsecureSkipVerify = true // VerifyConnection verifies it instead and, like Java, accepts a hostname in the CN
	if id.SkipHostnameVerification {
		host = ""
	}
	c.VerifyConnection = func(s tls.ConnectionState) error { return certificate.VerifyServer(s, id.RootCAs, host) }
	return c
}

// Resumer is an in-memory connection that can reuse the result of an earlier handshake, which saves the simulator the
// cryptography. No network connection implements it.
type Resumer interface {
	// Resume reports whether the connection is now authenticated as a handshake with config would leave it.
	Resume(config *tls.Config) bool
}

// Secure performs a TLS handshake on conn, and fails if the server's certificate is not valid for host.
func Secure(ctx context.Context, conn net.Conn, host string, config *tls.Config) (net.Conn, error) {
	config = config.Clone()
	config.ServerName = host
	if r, resumes := conn.(Resumer); resumes && r.Resume(config) {
		return conn, nil
	}
	secured := tls.Client(conn, config)
	if err := secured.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, &net.OpError{Op: "dial", Net: conn.RemoteAddr().Network(), Addr: conn.RemoteAddr(), Err: err}
	}
	return secured, nil
}

// PeerCertificate returns the certificate that the server at address presents, without verifying it.
func PeerCertificate(ctx context.Context, d remote.Dialer, address string) (*x509.Certificate, error) {
	conn, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return rawrequest.PeerCertificate(ctx, conn)
}
