package certificate

import (
	"bytes"
	"context"
	"crypto"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/provision/internal/terminal"
	"weir/provision/message/hint"
)

// The Key of an external CA is not a PEM key, but one of these prefixes followed by the path of a key file or
// by a command that signs requests.
const (
	keyFile    = "file "
	keyCommand = "command "
)

// signerTimeout is the timeout for the signing command, which may contact a remote server.
const signerTimeout = time.Minute

// PassphraseVariable names the environment variable with the passphrase of an encrypted CA key. Like the key, the passphrase is
// never stored in the stack.
const PassphraseVariable = "WEIR_CA_PASSPHRASE"

// LoadExternalCA loads the user's own CA from a PEM file whose name is relative to dir. The issuing CA is the certificate that belongs
// to the key in the file, or the first one if a command signs. chain has the other certificates. [CheckCA] validates the result.
func LoadExternalCA(dir, file, command string) (ca Pair, chain string, err error) {
	text, err := os.ReadFile(absolute(dir, file))
	if err != nil {
		return Pair{}, "", err
	}
	all, err := ParseAll(string(text))
	if err != nil {
		return Pair{}, "", fmt.Errorf("%s: %w", file, err)
	}
	if len(all) == 0 {
		return Pair{}, "", hint.Wrap(fmt.Errorf("%s contains no PEM certificate", file),
			"convert DER with `openssl x509 -inform der`, or PKCS #12 with `openssl pkcs12`")
	}
	issuer := 0
	ca.Key = keyCommand + command
	if command == "" {
		key, err := caKey(file, text)
		if err != nil {
			return Pair{}, "", err
		}
		if ca.Key, issuer = keyFile+file, IndexOfKey(all, key); issuer < 0 {
			return Pair{}, "", hint.Wrap(fmt.Errorf("%s: the private key does not match any of the certificates", file),
				"add the certificate of the issuing CA to the file")
		}
	}
	if !all[issuer].IsCA {
		return Pair{}, "", fmt.Errorf("%s: %q is not a CA certificate: its basic constraints do not have CA:TRUE", file, all[issuer].Subject)
	}
	ca.Certificate = encode("CERTIFICATE", all[issuer].Raw)
	return ca, encodeAll(slices.Delete(all, issuer, issuer+1)), nil
}

// Unavailable reports whether [Foreign] failed only because this host does not have the file or its passphrase. A run that issues no
// certificate needs neither.
func Unavailable(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, ErrNoPassword)
}

// caKey returns the private key in the text of a CA file.
func caKey(file string, text []byte) (crypto.Signer, error) {
	key, err := ParseKey(text, os.Getenv(PassphraseVariable))
	switch {
	case errors.Is(err, ErrNoKey):
		return nil, hint.Wrap(fmt.Errorf("%s: %w", file, err),
			"add the key of the issuing CA to the file, or set kafka.tls.sign to a signing command")
	case errors.Is(err, ErrNoPassword), errors.Is(err, ErrWrongPassword):
		return nil, hint.Wrap(fmt.Errorf("%s: %w", file, err), "set %s to its passphrase", PassphraseVariable)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", file, err)
	}
	return key, nil
}

func absolute(dir, file string) string {
	if filepath.IsAbs(file) {
		return file
	}
	return filepath.Join(dir, file)
}

// First returns the CA's own certificate, without the earlier CAs in its bundle.
func (p Pair) First() string {
	block, _ := pem.Decode([]byte(p.Certificate))
	if block == nil {
		return ""
	}
	return string(pem.EncodeToMemory(block))
}

// Kept reports whether the CA's key is managed outside of weir.
func (p Pair) Kept() bool {
	return strings.HasPrefix(p.Key, keyFile) || strings.HasPrefix(p.Key, keyCommand)
}

// Delegates reports whether a command signs for the CA.
func (p Pair) Delegates() bool { return strings.HasPrefix(p.Key, keyCommand) }

// In returns the CA with its key file or signing command resolved relative to dir.
func (p Pair) In(dir string) Pair {
	if name, is := strings.CutPrefix(p.Key, keyFile); is {
		p.Key = keyFile + absolute(dir, name)
	}
	if line, is := strings.CutPrefix(p.Key, keyCommand); is && dir != "" {
		p.Key = keyCommand + "cd '" + strings.ReplaceAll(dir, "'", `'\''`) + "' && " + line
	}
	return p
}

// withKey returns the CA with its private key loaded from the key file.
func (p Pair) withKey() (Pair, error) {
	name, is := strings.CutPrefix(p.Key, keyFile)
	if !is {
		return p, nil
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return p, err
	}
	key, err := caKey(name, text)
	if err != nil {
		return p, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err == nil {
		p.Key = encode("PRIVATE KEY", der)
		err = p.Check()
	}
	if err != nil {
		return p, fmt.Errorf("%s: %w", name, err)
	}
	return p, nil
}

// signedBy runs the signing command. The command reads a PEM-encoded certificate request from stdin, and prints
// the certificate followed by its chain to the CA.
func signedBy(line string, subject pkix.Name, request *x509.CertificateRequest) (chain string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), signerTimeout)
	defer cancel()
	var stdout, stderr bytes.Buffer
	c := exec.CommandContext(ctx, "sh", "-c", line)
	c.Stdin, c.Stdout, c.Stderr, c.WaitDelay = strings.NewReader(encode("CERTIFICATE REQUEST", request.Raw)), &stdout, &stderr, time.Second
	terminal.ShareOrDetach(c)
	if err := c.Run(); err != nil {
		return "", fmt.Errorf("the signing command (kafka.tls.sign) failed: %w: %s", err, strings.TrimSpace(stderr.String()))
	}
	all, err := ParseAll(stdout.String())
	if err != nil {
		return "", fmt.Errorf("kafka.tls.sign printed invalid output: %w", err)
	}
	leaf := indexOfPublicKey(all, request.PublicKey)
	if leaf < 0 {
		return "", hint.Wrap(errors.New("kafka.tls.sign printed no PEM certificate for the key in the request"),
			"the command must sign the request on its standard input, not generate a new key")
	}
	is := all[leaf]
	if got := distinguishedName(is.RawSubject); got != subject.String() {
		return "", hint.Wrap(fmt.Errorf("kafka.tls.sign returned a certificate for %q instead of %q", got, subject),
			"the command must keep the requested subject, which identifies the node or user")
	}
	return encodeAll(Chain(is, all)), nil
}
