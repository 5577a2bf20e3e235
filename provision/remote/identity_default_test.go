package remote_test

import (
	"crypto/rand"
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// certify returns a user certificate for key, signed by a new CA.
func certify(t *testing.T, key ssh.PublicKey) *ssh.Certificate {
	t.Helper()
	ca, _ := newKey(t, "")
	c := &ssh.Certificate{Key: key, CertType: ssh.UserCert, ValidPrincipals: []string{"root"}, ValidBefore: ssh.CertTimeInfinity}
	if err := c.SignCert(rand.Reader, ca); err != nil {
		t.Fatal(err)
	}
	return c
}

// TestDial_TriesSameKeysAsOpenSSH authenticates with the only key that a machine accepts, placed in each of the
// locations that ssh searches. HOME is set to a temporary directory that stands in for the user's home.
func TestDial_TriesSameKeysAsOpenSSH(t *testing.T) {
	right, rightText := newKey(t, "")
	locked, lockedText := newKey(t, secret)
	_, strangeText := newKey(t, "")
	certificate, lockedCertificate := certify(t, right.PublicKey()), certify(t, locked.PublicKey())
	public := func(k ssh.PublicKey) string { return string(ssh.MarshalAuthorizedKey(k)) }
	for name, test := range map[string]struct {
		files  map[string]string // files to create in ~/.ssh
		agent  []string          // keys in the agent; nil means no agent
		key    string            // value of privateKeyFile
		change func(*remote.Host)
		accept ssh.PublicKey
		fails  string
	}{
		"another default key":                   {files: map[string]string{"id_ed25519": strangeText, "id_rsa": rightText}, key: "id_ed25519", accept: right.PublicKey()},
		"agent key after a default key":         {files: map[string]string{"id_ed25519": strangeText}, agent: []string{rightText}, key: "id_ed25519", accept: right.PublicKey()},
		"agent key after a custom key":          {files: map[string]string{"own": strangeText}, agent: []string{rightText}, key: "own", accept: right.PublicKey()},
		"specified key before the agent's keys": {files: map[string]string{"id_ed25519": rightText}, agent: unauthorizedKeys(t, 8), key: "id_ed25519", accept: right.PublicKey()},
		"specified key loaded in the agent":     {files: map[string]string{"id_ed25519": lockedText}, agent: []string{lockedText}, key: "id_ed25519", accept: locked.PublicKey()},
		"the second of several files":           {files: map[string]string{"a": strangeText, "b": lockedText, "c": rightText}, key: "a\n~/.ssh/none\n~/.ssh/b\n~/.ssh/c", accept: right.PublicKey()},
		"a certificate beside the key":          {files: map[string]string{"own": rightText, "own-cert.pub": public(certificate)}, key: "own", accept: certificate},
		"a certificate for the agent's key":     {files: map[string]string{"own-cert.pub": public(lockedCertificate)}, agent: []string{lockedText}, key: "own-cert.pub", accept: lockedCertificate},
		"agent key selected by its public key":  {files: map[string]string{"own.pub": public(locked.PublicKey())}, agent: append(unauthorizedKeys(t, 8), lockedText), key: "own.pub", accept: locked.PublicKey()},

		"stops at MaxAuthTries":                     {files: map[string]string{"own": strangeText}, agent: unauthorizedKeys(t, 8), key: "own", accept: right.PublicKey(), fails: "authentication failed"},
		"no default keys after a custom key":        {files: map[string]string{"own": strangeText, "id_rsa": rightText}, key: "own", accept: right.PublicKey(), fails: "authentication failed"},
		"no other default keys with IdentitiesOnly": {files: map[string]string{"id_rsa": strangeText, "id_ecdsa": rightText}, key: "id_rsa", accept: right.PublicKey(), fails: "authentication failed", change: func(h *remote.Host) { h.IdentitiesOnly = true }},
		"agent disabled":                            {files: map[string]string{"id_rsa": strangeText}, agent: []string{rightText}, key: "id_rsa", accept: right.PublicKey(), fails: "authentication failed", change: func(h *remote.Host) { h.AgentSocket = "none" }},
		"reports a skipped encrypted key":           {files: map[string]string{"id_ed25519": strangeText, "id_rsa": lockedText}, key: "id_ed25519", accept: locked.PublicKey(), fails: ".ssh/id_rsa: the private key is encrypted"},
		"public key that is not in the agent":       {files: map[string]string{"own.pub": public(locked.PublicKey())}, agent: unauthorizedKeys(t, 1), key: "own.pub", accept: locked.PublicKey(), fails: "own.pub: this key can only be used through an SSH agent, but no agent has it loaded; load the private key into an agent with `ssh-add`"},
		"hardware token key without an agent":       {files: map[string]string{"id_ed25519_sk": hardwareKey(t)}, key: "id_ed25519_sk", accept: right.PublicKey(), fails: "id_ed25519_sk: this key can only be used through an SSH agent"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("HOME", t.TempDir())
			t.Setenv("SSH_AUTH_SOCK", "")
			for file, text := range test.files {
				writeTo(t, filepath.Join(os.Getenv("HOME"), ".ssh", file), text)
			}
			if test.agent != nil {
				startAgent(t, test.agent...)
			}
			h := remotetest.Start(t, remotetest.Config{AuthorizedKeys: []ssh.PublicKey{test.accept}}).Host()
			h.PrivateKey, h.PrivateKeyFile = "", "~/.ssh/"+test.key
			if test.change != nil {
				test.change(&h)
			}
			client, err := remote.Dial(t.Context(), h)
			if err == nil {
				defer client.Close()
			}
			if (err != nil) != (test.fails != "") || err != nil && !strings.Contains(err.Error(), test.fails) {
				t.Errorf("got %v, want %q", err, test.fails)
			}
			if asks := h.NeedsPassphrase(); asks != "" {
				t.Errorf("a passphrase is asked for: %s", asks)
			}
		})
	}
}

// hardwareKey returns a key file like the one that ssh-keygen -t ed25519-sk writes, with a dummy private part.
func hardwareKey(t *testing.T) string {
	t.Helper()
	public := ssh.Marshal(struct{ Type, Key, Application string }{ssh.KeyAlgoSKED25519, strings.Repeat("k", 32), "ssh:"})
	if _, err := ssh.ParsePublicKey(public); err != nil {
		t.Fatal(err)
	}
	file := ssh.Marshal(struct {
		Cipher, KDF, Options string
		Keys                 uint32
		Public, Private      []byte
	}{"none", "none", "", 1, public, make([]byte, 64)})
	return string(pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: append([]byte("openssh-key-v1\x00"), file...)}))
}
