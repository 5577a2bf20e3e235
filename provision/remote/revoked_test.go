package remote_test

import (
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestSSHConfig_RejectsRevokedHostKeys(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{}).Host()
	other := remotetest.AuthorizedKeys(first(newKey(t, "")))
	for name, test := range map[string]struct{ list, refused string }{
		"the machine's key":     {"# stolen\n" + other + h.HostKey, "host key is revoked"},
		"another machine's key": {other, ""},
		"none":                  {"#\n", ""},
		"a binary list":         {"SSHKRL\n\x00\x00\x00\x00\x01", "binary key revocation lists are not supported"},
		"an invalid key":        {"nonsense\n", "line 1: invalid public key"},
		"a missing file":        {"", "no such file"},
	} {
		t.Run(name, func(t *testing.T) {
			c, dir := read(t, "Host *\n  RevokedHostKeys HOME/revoked\n")
			if test.list != "" {
				writeTo(t, filepath.Join(dir, "revoked"), test.list)
			}
			completed, _, err := c.Complete(h, h.Address)
			if err != nil {
				t.Fatal(err)
			}
			client, err := remote.Dial(t.Context(), completed)
			if err == nil {
				defer client.Close()
			}
			if (err != nil) != (test.refused != "") || err != nil && !strings.Contains(err.Error(), test.refused) {
				t.Errorf("got %v, want %q", err, test.refused)
			}
		})
	}
}
