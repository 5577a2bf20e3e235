package kafkaclient

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/IBM/sarama"

	"weir/provision/kafka/client/rawrequest"
)

const (
	// credentialsEnv is the environment variable in which systemd passes a service's credentials directory.
	// Other services cannot read that directory.
	credentialsEnv = "CREDENTIALS_DIRECTORY"
	// credentialFile is the PEM file in that directory. It holds the job's private key, its certificate, and
	// the certificate of the CA that signed the broker certificates.
	credentialFile = "kafka.pem"
)

// ConfigureAuth configures mTLS or SASL from the credentials that systemd passes to the job. If there are no
// credentials, the client connects without authentication.
func ConfigureAuth(c *sarama.Config) error {
	dir := os.Getenv(credentialsEnv)
	if dir == "" {
		return nil
	}
	// systemd sets the variable even if its mount did not propagate. Depending on its version, the
	// directory is then unreadable or missing, which must not be mistaken for an unauthenticated cluster.
	if _, err := os.ReadDir(dir); err != nil {
		return fmt.Errorf("systemd did not pass the job's credentials: %w; check that /run is a shared mount: findmnt -o TARGET,PROPAGATION /run", err)
	}
	file := filepath.Join(dir, credentialFile)
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = applyCredentials(c, text)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}

// authSettings is the JSON content of the LOGIN PEM block. If the file has no such block, the certificates
// after the job's own are used as trusted CAs.
type authSettings struct {
	Plain, AnyName            bool
	Mechanism, User, Password string
}

func applyCredentials(c *sarama.Config, text []byte) error {
	var id authSettings
	var key []byte
	var chain, trusted [][]byte
	hasSettings := false
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		switch block.Type {
		case "CERTIFICATE":
			chain = append(chain, block.Bytes)
		case "TRUSTED CERTIFICATE":
			trusted = append(trusted, block.Bytes)
		case "LOGIN":
			hasSettings = true
			if err := json.Unmarshal(block.Bytes, &id); err != nil {
				return err
			}
		default:
			key = block.Bytes
		}
	}
	if !hasSettings && (key == nil || len(chain) == 0) {
		return errors.New("missing private key or certificate")
	}
	if !hasSettings && len(trusted) == 0 {
		chain, trusted = chain[:1], chain[1:]
	}
	if id.Mechanism != "" {
		rawrequest.UseSASL(c, id.Mechanism, id.User, id.Password)
	}
	if id.Plain {
		return nil
	}
	t := &tls.Config{MinVersion: tls.VersionTLS12}
	if key != nil {
		parsed, err := x509.ParsePKCS8PrivateKey(key)
		if err != nil {
			return err
		}
		t.Certificates = []tls.Certificate{{Certificate: chain, PrivateKey: parsed}}
	}
	if len(trusted) > 0 {
		t.RootCAs = x509.NewCertPool()
	}
	for _, der := range trusted {
		ca, err := x509.ParseCertificate(der)
		if err != nil {
			return err
		}
		t.RootCAs.AddCert(ca)
	}
	if id.AnyName {
		t.InsecureSkipVerify = true // VerifyConnection checks the chain; only the host name check is skipped
		t.VerifyConnection = func(s tls.ConnectionState) error {
			intermediates := x509.NewCertPool()
			for _, c := range s.PeerCertificates[1:] {
				intermediates.AddCert(c)
			}
			_, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: t.RootCAs, Intermediates: intermediates})
			return err
		}
	}
	c.Net.TLS.Enable, c.Net.TLS.Config = true, t
	return nil
}
