package remote_test

import (
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestDial_ExplainsRejectedAgent(t *testing.T) {
	for name, test := range map[string]struct {
		keys        int
		cause, hint string
	}{
		"more keys than MaxAuthTries": {9, "closed the connection after 6 of 9 keys (MaxAuthTries)", "set privateKeyFile"},
		"as many as MaxAuthTries":     {6, "after too many failed attempts (MaxAuthTries)", "authorized_keys"},
		"fewer keys":                  {2, "tried publickey", "authorized_keys"},
		"no keys":                     {0, "tried nothing", "the agent has no keys"},
	} {
		t.Run(name, func(t *testing.T) {
			h := remotetest.Start(t, remotetest.Config{}).Host() // allows 6 attempts
			h.PrivateKey = ""
			h.Agent = true
			startAgent(t, unauthorizedKeys(t, test.keys)...)
			_, err := remote.Dial(t.Context(), h)
			if !as[*remote.AuthError](err) {
				t.Fatalf("got %v, want an AuthError", err)
			}
			for _, want := range []string{test.cause, test.hint} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want %q", err, want)
				}
			}
		})
	}
}
