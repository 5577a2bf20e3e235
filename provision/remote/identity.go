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

// PassphraseVariable is the environment's variable that holds the passphrase of
// encrypted private keys, where a Host names none. A program that has asked a
// person for it sets it for those that it starts.
const PassphraseVariable = "WEIR_SSH_PASSPHRASE"

// maxKeyFile bounds what is read of a key or a passphrase, in bytes.
const maxKeyFile = 256 << 10

// identity is a private key that a Host names. Where it could not be opened,
// signer is nil and err says why; an agent may hold it all the same.
type identity struct {
	public ssh.PublicKey // nil where it is not known
	signer ssh.Signer
	err    error
	// certificate is for the key, and lies beside it or in its place; nil is none.
	certificate *ssh.Certificate
	// needed says that the Host names this key alone.
	needed bool
}

// identities reads the Host's keys. A text that is not a key is an error; a key that is
// encrypted, or of which only the public half is there, is not yet.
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
		if errors.Is(err, fs.ErrNotExist) { // the agent may have what is not on the disk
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
		if id.public == nil { // keys in PEM's old form do not tell
			id.public = readPublic(path + ".pub")
		}
	}
	return id
}

// open opens a key in PEM form. Its errors never hold the key's text.
func open(pem []byte, h Host) identity {
	signer, err := ssh.ParsePrivateKey(pem)
	var encrypted *ssh.PassphraseMissingError
	switch {
	case err == nil:
		return identity{public: signer.PublicKey(), signer: signer}
	case !errors.As(err, &encrypted):
		return identity{err: errors.New("not a private key in PEM or OpenSSH form")}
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

// passphrase is the first one that is set; "" where none is.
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
		err = fmt.Errorf("%s: %w", path, &LimitError{What: "the file", Limit: maxKeyFile})
	}
	return text, err
}

// NeedsPassphrase returns the Host's private key file that cannot be opened
// without a passphrase that is not set; "" where there is none, or where the agent or
// another file has a key to try. Jump hosts count: the first one that needs it is
// named. An agent that is insisted on may hold the key, and is believed to.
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

// encrypted is the first of the Host's files that a passphrase would open.
func (h Host) firstEncryptedKey() string {
	for _, file := range Paths(h.PrivateKeyFile) {
		path, err := expandHome(file)
		if err == nil && errors.Is(openFile(path, h).err, ErrPassphraseMissing) {
			return file
		}
	}
	return ""
}

// Opens says whether a passphrase opens the private key in a file.
func Opens(file, passphrase string) bool {
	all, err := identities(Host{PrivateKeyFile: file, Passphrase: passphrase})
	return err == nil && len(all) > 0 && all[0].signer != nil
}

// usualKeys are the keys in ~/.ssh that ssh tries by default, in its order (IdentityFile in
// ssh_config(5)).
var defaultKeys = []string{"id_rsa", "id_ecdsa", "id_ecdsa_sk", "id_ed25519", "id_ed25519_sk"}

// hasUsualKey says whether the Host's key is one that ssh tries by itself.
func (h Host) hasDefaultKey() bool {
	path, err := expandHome(h.PrivateKeyFile)
	dir, noHome := expandHome("~/.ssh")
	return err == nil && noHome == nil && h.PrivateKey == "" && filepath.Dir(path) == dir && slices.Contains(defaultKeys, filepath.Base(path))
}

// otherUsualKeys returns the paths of the usual keys that exist besides the Host's own one.
func (h Host) otherDefaultKeys() (others []string) {
	if !h.hasDefaultKey() || h.IdentitiesOnly {
		return nil
	}
	own, _ := expandHome(h.PrivateKeyFile) // was found just now
	for _, name := range defaultKeys {
		path := filepath.Join(filepath.Dir(own), name)
		if _, err := os.Stat(path); err == nil && path != filepath.Clean(own) {
			others = append(others, path)
		}
	}
	return others
}

// agentsOwn is a key whose private half only an agent can use. Where a certificate
// stands in its place, that is offered too.
func agentOnly(public ssh.PublicKey, path string) identity {
	id := identity{public: public, err: fmt.Errorf("%s: %w", path, ErrAgentOnly)}
	if certificate, ok := public.(*ssh.Certificate); ok {
		id.public, id.certificate = certificate.Key, certificate
	}
	return id
}

// readPublic reads a file that ssh-keygen puts beside a private key; nil where
// there is none.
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

// hardwareKey is the public half of a key that is in a hardware token; nil for
// others. The library does not read such files, which begin with it in plain
// (PROTOCOL.key of OpenSSH).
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
