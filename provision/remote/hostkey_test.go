package remote

import (
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
)

const pinnedKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDS3WBtK0ldLUQxQp29VqPgvT9z6mVuUYyHzWXcm9Ktd"

func TestParsePinned(t *testing.T) {
	for name, test := range map[string]struct {
		text  string
		keys  int
		fails string
	}{
		"accepts a line of authorized_keys":              {pinnedKey + " root@kafka-1", 1, ""},
		"accepts a line of ssh-keyscan":                  {"192.168.1.1 " + pinnedKey, 1, ""},
		"accepts several keys, comments and empty lines": {"# a\n\n" + pinnedKey + "\r\n" + pinnedKey + "\n", 2, ""},
		"refuses an empty list":                          {"\n#\n", 0, "no keys found"},
		"refuses half a key":                             {pinnedKey[:40], 0, "line 1: invalid public key"},
		"refuses a mismatched key type":                  {"ssh-rsa " + strings.Fields(pinnedKey)[1], 0, "invalid public key"},
		"refuses a lone word":                            {"ssh-ed25519", 0, "invalid public key"},
		"refuses a marker":                               {"@cert-authority * " + pinnedKey, 0, "@cert-authority"},
		"refuses one bad line among good ones":           {pinnedKey + "\nnonsense here\n", 0, "line 2"},
		"refuses more than 64 KiB":                       {strings.Repeat(pinnedKey+"\n", 1000), 0, "exceeds 65536 bytes"},
	} {
		t.Run(name, func(t *testing.T) {
			keys, err := parsePinned(test.text)
			if len(keys) != test.keys || (err != nil) != (test.fails != "") {
				t.Fatalf("got %d keys, %v; want %d", len(keys), err, test.keys)
			}
			if err != nil && !strings.Contains(err.Error(), test.fails) {
				t.Errorf("got %v, want it to say %q", err, test.fails)
			}
		})
	}
}

func TestKnownFirst_PrefersKnownKeyTypes(t *testing.T) {
	got := knownFirst([]string{ssh.KeyAlgoRSA, ssh.KeyAlgoECDSA256})
	want := []string{ssh.KeyAlgoRSASHA512, ssh.KeyAlgoRSASHA256, ssh.KeyAlgoECDSA256, ssh.KeyAlgoED25519}
	if !slices.Equal(got[:4], want) {
		t.Errorf("got %v, want it to start with %v", got, want)
	}
	if slices.Contains(got, ssh.KeyAlgoRSA) {
		t.Errorf("SHA-1 is offered: %v", got)
	}
}

// FuzzParsePinned checks that parsePinned never panics and that accepted keys round-trip through their
// canonical form.
func FuzzParsePinned(f *testing.F) {
	f.Add(pinnedKey)
	f.Add("host " + pinnedKey + " comment\n# x\n@revoked y")
	f.Add("ssh-ed25519-cert-v01@openssh.com AAAAIHNzaC1lZDI1NTE5LWNlcnQtdjAxQG9wZW5zc2guY29t")
	f.Fuzz(func(t *testing.T, text string) {
		keys, err := parsePinned(text)
		if err != nil {
			return
		}
		for _, key := range keys {
			again, err := parsePinned(string(ssh.MarshalAuthorizedKey(key)))
			if err != nil || len(again) != 1 || fingerprint(again[0]) != fingerprint(key) {
				t.Errorf("%s: parsed again: %v, %v", fingerprint(key), again, err)
			}
		}
	})
}
