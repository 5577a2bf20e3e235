package remote

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/crypto/ssh"
)

// PassphraseVariable is the environment variable that holds the passphrase for encrypted private keys if the
// Host does not specify one. A program that has prompted for the passphrase sets it for its child processes.
const PassphraseVariable = "WEIR_SSH_PASSPHRASE"

// maxKeyFile is the maximum size of a key or passphrase file, in bytes.
const maxKeyFile = 256 << 10

// identity is a private key configured for a Host. If the key could not be loaded, signer is nil and err holds
// the reason, but an agent may still have the key.
type identity struct {
	public ssh.PublicKey // nil if unknown
	signer ssh.Signer
	err    error
	// certificate is the key's certificate, or nil. It is read from the file next to the key, or from the key
	// file itself.
	certificate *ssh.Certificate
	// needed is true if the key is the only one configured, so it cannot be skipped.
	needed bool
}

// identities loads the Host's keys. Content that is not a key is an error. An encrypted key or a public key is
// not an error at this point, because an agent may have the private key.
func identities(h Host) ([]identity, error) {
	var all []identity
	files := Paths(h.PrivateKeyFile)
	if h.PrivateKey != "" {
		id := open([]byte(h.PrivateKey), h)
		id.needed = true
		if id.err != nil {
			id.err = fmt.Errorf("privateKey: %w", id.err)
		}
		all = append(all, id)
	}
	for _, file := range files {
		path, err := expandHome(file)
		if err != nil {
			return nil, fmt.Errorf("privateKeyFile: %w", err)
		}
		id := openFile(path, h)
		if id.needed = len(files) == 1; id.err != nil {
			id.err = fmt.Errorf("privateKeyFile: %w", id.err)
		}
		all = append(all, id)
	}
	for _, id := range all {
		if id.needed && id.err != nil && id.public == nil {
			return nil, id.err
		}
	}
	for _, path := range h.otherDefaultKeys() {
		all = append(all, openFile(path, h))
	}
	return all, nil
}

func openFile(path string, h Host) identity {
	id := openKey(path, h)
	if certificate, ok := readPublic(path + "-cert.pub").(*ssh.Certificate); ok && id.certificate == nil {
		id.certificate = certificate
	}
	return id
}

func openKey(path string, h Host) identity {
	pem, err := readSmall(path)
	if err != nil {
		id := identity{err: err}
		if errors.Is(err, fs.ErrNotExist) { // the agent may have the key even though the file is missing
			id.public = readPublic(path + ".pub")
		}
		return id
	}
	if public := parsePublic(pem); public != nil {
		return agentOnly(public, path)
	}
	id := open(pem, h)
	if public := hardwareKey(pem); id.err != nil && public != nil {
		return agentOnly(public, path)
	}
	if id.err != nil {
		id.err = fmt.Errorf("%s: %w", path, id.err)
		if id.public == nil { // legacy PEM keys do not expose their public key
			id.public = readPublic(path + ".pub")
		}
	}
	return id
}

// open parses a private key in PEM format. Its errors never include key material.
func open(pem []byte, h Host) identity {
	signer, err := ssh.ParsePrivateKey(pem)
	var encrypted *ssh.PassphraseMissingError
	switch {
	case err == nil:
		return identity{public: signer.PublicKey(), signer: signer}
	case !errors.As(err, &encrypted):
		return identity{err: errors.New("not a private key in PEM or OpenSSH format")}
	}
	id := identity{public: encrypted.PublicKey}
	passphrase, err := h.passphrase()
	switch {
	case err != nil:
		id.err = err
		return id
	case passphrase == "":
		id.err = ErrPassphraseMissing
		return id
	}
	id.signer, id.err = ssh.ParsePrivateKeyWithPassphrase(pem, []byte(passphrase))
	if errors.Is(id.err, x509.IncorrectPasswordError) {
		id.err = ErrPassphraseWrong
	}
	if id.err == nil {
		id.public = id.signer.PublicKey()
	}
	return id
}

// passphrase returns the first configured passphrase, or "" if there is none.
func (h Host) passphrase() (string, error) {
	switch {
	case h.Passphrase != "":
		return h.Passphrase, nil
	case h.PassphraseFile == "":
		return os.Getenv(PassphraseVariable), nil
	}
	path, err := expandHome(h.PassphraseFile)
	if err != nil {
		return "", fmt.Errorf("passphraseFile: %w", err)
	}
	text, err := readSmall(path)
	if err != nil {
		return "", fmt.Errorf("passphraseFile: %w", err)
	}
	line, _, _ := strings.Cut(string(text), "\n")
	return strings.TrimSuffix(line, "\r"), nil
}

func readSmall(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxKeyFile+1))
	if err == nil && len(text) > maxKeyFile {
		err = fmt.Errorf("%s: %w", path, &LimitError{What: "file size", Limit: maxKeyFile})
	}
	return text, err
}

// NeedsPassphrase returns the path of a private key file that cannot be used because its passphrase is not set.
// It returns "" if there is none, or if the agent or another file provides a usable key. Jump hosts are checked
// too, and the first match is returned. If Agent is set, the agent is assumed to have the key.
func (h Host) NeedsPassphrase() string {
	for at, depth := &h, 0; at != nil && depth <= maxJumps; at, depth = at.Jump, depth+1 {
		if at.Agent || at.PrivateKeyFile == "" {
			continue
		}
		login := *at
		login.PrivateKey = ""
		creds := new(credentials)
		_, err := creds.publicKeys(context.Background(), login)
		creds.close()
		if errors.Is(err, ErrPassphraseMissing) {
			return login.firstEncryptedKey()
		}
	}
	return ""
}

// firstEncryptedKey returns the first of the Host's key files that needs a passphrase.
func (h Host) firstEncryptedKey() string {
	for _, file := range Paths(h.PrivateKeyFile) {
		path, err := expandHome(file)
		if err == nil && errors.Is(openFile(path, h).err, ErrPassphraseMissing) {
			return file
		}
	}
	return ""
}

// PassphraseDecrypts reports whether passphrase decrypts the private key in file.
func PassphraseDecrypts(file, passphrase string) bool {
	all, err := identities(Host{PrivateKeyFile: file, Passphrase: passphrase})
	return err == nil && len(all) > 0 && all[0].signer != nil
}

// defaultKeys are the keys in ~/.ssh that ssh tries by default, in order; see IdentityFile in ssh_config(5).
var defaultKeys = []string{"id_rsa", "id_ecdsa", "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk"}

// hasDefaultKey reports whether the Host's key file is one of defaultKeys.
func (h Host) hasDefaultKey() bool {
	path, err := expandHome(h.PrivateKeyFile)
	dir, noHome := expandHome("~/.ssh")
	return err == nil && noHome == nil && h.PrivateKey == "" && filepath.Dir(path) == dir && slices.Contains(defaultKeys, filepath.Base(path))
}

// otherDefaultKeys returns the paths of the other existing default keys, if the Host's key is itself a default
// key.
func (h Host) otherDefaultKeys() (others []string) {
	if !h.hasDefaultKey() || h.IdentitiesOnly {
		return nil
	}
	own, _ := expandHome(h.PrivateKeyFile) // already succeeded in hasDefaultKey
	for _, name := range defaultKeys {
		path := filepath.Join(filepath.Dir(own), name)
		if _, err := os.Stat(path); err == nil && path != filepath.Clean(own) {
			others = append(others, path)
		}
	}
	return others
}

// agentOnly returns an identity whose private key is available only through an agent. If public is a
// certificate, the certificate is offered too.
func agentOnly(public ssh.PublicKey, path string) identity {
	id := identity{public: public, err: fmt.Errorf("%s: %w", path, ErrAgentOnly)}
	if certificate, ok := public.(*ssh.Certificate); ok {
		id.public, id.certificate = certificate.Key, certificate
	}
	return id
}

// readPublic reads a public key or certificate file, such as those that ssh-keygen writes next to a private
// key. It returns nil if that fails.
func readPublic(path string) ssh.PublicKey {
	text, err := readSmall(path)
	if err != nil {
		return nil
	}
	return parsePublic(text)
}

func parsePublic(text []byte) ssh.PublicKey {
	key, _, _, _, err := ssh.ParseAuthorizedKey(bytes.TrimSpace(text))
	if err != nil {
		return nil
	}
	return key
}

// hardwareKey returns the public key if text is a key file for a hardware token, and nil otherwise. x/crypto
// cannot parse such files, but they store the public key unencrypted at the start; see PROTOCOL.key in OpenSSH.
func hardwareKey(text []byte) ssh.PublicKey {
	const magic = "openssh-key-v1\x00"
	var file struct {
		Cipher, KDF, Options string
		Keys                 uint32
		Public               []byte
		Rest                 []byte `ssh:"rest"`
	}
	block, _ := pem.Decode(text)
	if block == nil || !bytes.HasPrefix(block.Bytes, []byte(magic)) || ssh.Unmarshal(block.Bytes[len(magic):], &file) != nil {
		return nil
	}
	public, err := ssh.ParsePublicKey(file.Public)
	if err != nil || !strings.HasPrefix(public.Type(), "sk-") {
		return nil
	}
	return public
}
