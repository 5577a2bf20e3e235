package remotetest

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
)

// AuthorizedKeys returns the public keys of keys in authorized_keys format, one per line.
func AuthorizedKeys(keys ...ssh.Signer) string {
	var b strings.Builder
	for _, key := range keys {
		b.Write(ssh.MarshalAuthorizedKey(key.PublicKey()))
	}
	return b.String()
}

// NewKey generates an ed25519 key and returns it as a signer and in PEM format. The PEM is encrypted if
// passphrase is not empty.
func NewKey(passphrase string) (ssh.Signer, string, error) {
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, "", err
	}
	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		return nil, "", err
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if passphrase != "" {
		block, err = ssh.MarshalPrivateKeyWithPassphrase(private, "", []byte(passphrase))
	}
	if err != nil {
		return nil, "", err
	}
	return signer, string(pem.EncodeToMemory(block)), nil
}

// complete fills in the defaults and generates the client key.
func (c Config) complete() (Config, string, error) {
	if c.Name == "" {
		c.Name = "machine"
	}
	if c.Address == "" {
		c.Address = "127.0.0.1"
	}
	if c.User == "" {
		c.User = "root"
	}
	if c.MaxSessions == 0 {
		c.MaxSessions = 10
	}
	client, key, err := NewKey("")
	if err != nil {
		return c, "", fmt.Errorf("generate client key: %w", err)
	}
	c.AuthorizedKeys = append(slices.Clone(c.AuthorizedKeys), client.PublicKey())
	if len(c.HostKeys) == 0 {
		hostKey, _, err := NewKey("")
		if err != nil {
			return c, "", fmt.Errorf("generate host key: %w", err)
		}
		c.HostKeys = []ssh.Signer{hostKey}
	}
	return c, key, nil
}

var errRejected = errors.New("authentication rejected")

// server converts c to an ssh.ServerConfig.
func (c Config) server() *ssh.ServerConfig {
	s := new(ssh.ServerConfig)
	for _, key := range c.HostKeys {
		s.AddHostKey(key)
	}
	switch {
	case c.Password == "":
		s.PublicKeyCallback = c.acceptKey
		s.MaxAuthTries = 3 // x/crypto rejects twice that many keys before it disconnects, and sshd rejects 6
	case c.Interactive:
		s.KeyboardInteractiveCallback = c.ask
	default:
		s.PasswordCallback = func(who ssh.ConnMetadata, password []byte) (*ssh.Permissions, error) {
			correct := string(password) == c.Password
			if !correct {
				time.Sleep(c.RejectionDelay)
			}
			return nil, c.accept(who, correct)
		}
	}
	return s
}

func (c Config) acceptKey(who ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
	known := slices.ContainsFunc(c.AuthorizedKeys, func(k ssh.PublicKey) bool {
		return bytes.Equal(k.Marshal(), key.Marshal())
	})
	return nil, c.accept(who, known)
}

func (c Config) ask(who ssh.ConnMetadata, challenge ssh.KeyboardInteractiveChallenge) (*ssh.Permissions, error) {
	answers, err := challenge("", "", []string{"Password: "}, []bool{false})
	if err != nil {
		return nil, err
	}
	return nil, c.accept(who, len(answers) == 1 && answers[0] == c.Password)
}

func (c Config) accept(who ssh.ConnMetadata, proven bool) error {
	if who.User() != c.User || !proven {
		return errRejected
	}
	return nil
}
