package cluster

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
	"github.com/xdg-go/scram"
)

const (
	// credentials is systemd's variable for the directory with a service's secrets, which no other
	// service can read.
	credentialsEnv = "CREDENTIALS_DIRECTORY"
	// credential is the file in there with a job's private key, its certificate, and that of the
	// authority that signed the brokers' certificates, all in PEM.
	credentialFile = "kafka.pem"
)

// LogIn has a client log in to the brokers by the certificate or the password that systemd hands to the job. Without
// one, it connects to an open cluster.
func ConfigureAuth(c *sarama.Config) error {
	dir := os.Getenv(credentialsEnv)
	if dir == "" {
		return nil
	}
	// systemd sets the variable even if its mount did not propagate. Depending on its version, the
	// directory is then unreadable or missing, which must not be mistaken for an unauthenticated cluster.
	if _, err := os.ReadDir(dir); err != nil {
		return fmt.Errorf("systemd did not pass the job's credentials: %w\nhint: /run must be a shared mount; check it with findmnt -o TARGET,PROPAGATION /run", err)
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

// identity holds the settings of the block LOGIN. In a file without one, the job trusts the certificates that follow its own.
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
		return errors.New("it has no key with a certificate")
	}
	if !hasSettings && len(trusted) == 0 {
		chain, trusted = chain[:1], chain[1:]
	}
	if id.Mechanism != "" {
		s := &c.Net.SASL
		s.Enable, s.Handshake, s.Version = true, true, sarama.SASLHandshakeV1
		s.User, s.Password, s.Mechanism = id.User, id.Password, sarama.SASLMechanism(id.Mechanism)
		s.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &scramClient{mechanism: id.Mechanism} }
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
		t.InsecureSkipVerify = true //nolint:gosec // VerifyConnection does it, but for the name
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

// conversation logs in by SCRAM, as the client library wants it.
type scramClient struct {
	mechanism string
	*scram.ClientConversation
}

// Begin implements sarama.SCRAMClient.
func (c *scramClient) Begin(user, password, authorization string) error {
	hash := scram.SHA512
	if c.mechanism == sarama.SASLTypeSCRAMSHA256 {
		hash = scram.SHA256
	}
	client, err := hash.NewClient(user, password, authorization)
	if err == nil {
		c.ClientConversation = client.NewConversation()
	}
	return err
}
