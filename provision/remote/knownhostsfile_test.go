package remote

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"golang.org/x/crypto/ssh/knownhosts"
)

// FuzzKnownHostsPatterns checks that the warning names exactly the entries that the library skips.
func FuzzKnownHostsPatterns(f *testing.F) {
	for _, hosts := range []string{
		"db-1", "*.example,!db-2.example", "db-1,,db-2", "[db-1]:2222", "![::1]:22", "::1", "[db-1]", "db-1,!",
		knownhosts.HashHostname("db-1"), "|1|truncated", "|1|c2FsdA==|*", "|2|c2FsdA==|aGFzaA==", "|1|||", "@revoked",
	} {
		f.Add(hosts)
	}
	file := filepath.Join(f.TempDir(), "known_hosts")
	f.Fuzz(func(t *testing.T, hosts string) {
		if strings.ContainsFunc(hosts, unicode.IsSpace) {
			return // not a single field
		}
		for _, marker := range []string{"", "@cert-authority ", "@revoked "} {
			line := marker + hosts + " " + strings.TrimSpace(pinnedKey)
			if err := os.WriteFile(file, []byte(line), 0o600); err != nil {
				t.Fatal(err)
			}
			_, err := knownhosts.New(file)
			want := err == nil
			if got := isValidKnownHostsLine(line); got != want {
				t.Errorf("%q: got valid %t, want %t (%v)", line, got, want, err)
			}
		}
	})
}
