package remote_test

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// invalidLines are known_hosts lines that OpenSSH skips: an SSH-1 key, a truncated key, an unknown key type, an
// unknown marker and an oversized line.
var invalidLines = "old.example 1024 35 132986742351\n" +
	"10.9.9.8 ssh-ed25519 AAAAC3Nz\n" +
	"10.9.9.7 ssh-mldsa44-ed25519@openssh.com AAAA\n" +
	"@unknown * ssh-ed25519 AAAA\n" +
	"long.example ssh-rsa " + strings.Repeat("A", 70_000) + "\n"

func TestKnownHosts_LookupMatchesOpenSSH(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	host := server.Host()
	key, otherKey := host.HostKey, remotetest.AuthorizedKeys(first(newKey(t, "")))
	exact := "[127.0.0.1]:" + strconv.Itoa(host.Port)
	for name, test := range map[string]struct {
		own, second, system string // contents of the known_hosts files
		alias               string
		refused             func(error) bool
		warns               string
	}{
		"after invalid lines":                        {own: invalidLines + "# the right one\n" + exact + " " + key, warns: "lines=1,2,3,4,5"},
		"by its address without the port":            {own: "127.0.0.1 " + key},
		"the entry with the port takes precedence":   {own: exact + " " + otherKey + "127.0.0.1 " + key, refused: as[*remote.HostKeyError]},
		"by a hashed line without the port":          {own: knownhosts.HashHostname("127.0.0.1") + " " + key},
		"by another key without the port":            {own: "127.0.0.1 " + otherKey, refused: as[*remote.UnknownHostError]},
		"in the second of its files":                 {own: "other " + otherKey, second: exact + " " + key},
		"in the second file if the first is missing": {second: exact + " " + key},
		"in the system's file":                       {own: "other " + otherKey, system: exact + " " + key},
		"only in the system's file":                  {system: invalidLines + exact + " " + key, warns: "system"},
		"by a mixed-case name":                       {own: "db-1.example " + key, alias: "DB-1.Example"},
		"by a mixed-case name with a different key":  {own: "db-1.example " + otherKey, alias: "DB-1.Example", refused: as[*remote.HostKeyError]},
		"nowhere":     {own: invalidLines, refused: as[*remote.UnknownHostError]},
		"revoked key": {own: invalidLines + exact + " " + key, system: "@revoked * " + key, refused: as[*remote.HostKeyError]},
		"no file":     {refused: is(os.ErrNotExist)},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			files := map[string]string{"own": test.own, "second": test.second, "system": test.system}
			for file, text := range files {
				files[file] = filepath.Join(dir, file)
				if text != "" {
					writeTo(t, files[file], text)
				}
			}
			var log bytes.Buffer
			h := host
			h.HostKey, h.HostKeyAlias, h.KnownHosts = "", test.alias, files["own"]+"\n"+files["second"]+"\n"
			client, err := remote.Dial(t.Context(), h, remote.WithSystemKnownHosts(files["system"]), remote.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
			if err == nil {
				defer client.Close()
			}
			if (err != nil) != (test.refused != nil) || err != nil && !test.refused(err) {
				t.Errorf("got %v, want it refused: %v", err, test.refused != nil)
			}
			if !strings.Contains(log.String(), test.warns) || test.warns == "" && strings.Contains(log.String(), "ignoring invalid lines") && test.refused == nil {
				t.Errorf("got the warnings %q, want %q", log.String(), test.warns)
			}
		})
	}
}

func TestKnownHosts_HostCertificates(t *testing.T) {
	ca, _ := newKey(t, "")
	otherCA, _ := newKey(t, "")
	key := ecdsaKey(t)
	by := func(marker string, key ssh.Signer) string { return marker + " * " + remotetest.AuthorizedKeys(key) }
	for name, test := range map[string]struct {
		known   string
		ends    uint64
		name    string
		refused string
	}{
		"wildcard":                {known: by("@cert-authority", ca), name: "127.*.?"},
		"wildcard of other hosts": {known: by("@cert-authority", ca), name: "10.*", refused: "principal"},
		"character class":         {known: by("@cert-authority", ca), name: "127.0.0.[1]", refused: "principal"},
		"wildcard, expired":       {known: by("@cert-authority", ca), name: "*", ends: 1, refused: "principal"},
		"wildcard, untrusted CA":  {known: by("@cert-authority", otherCA), name: "*", refused: "host key mismatch"},
		"wildcard, CA as a key":   {known: by("", ca), name: "*", refused: "host key mismatch"},
		"wildcard, revoked CA":    {known: by("@cert-authority", ca) + by("@revoked", ca), name: "*", refused: "revoked"},
		"wildcard, revoked key": {
			known: by("@cert-authority", ca) + by("@revoked", key), name: "*", refused: "revoked",
		},
		"key type differs from the CA's":  {known: by("@cert-authority", ca)},
		"untrusted CA but known host key": {known: by("@cert-authority", otherCA) + "127.0.0.1 " + remotetest.AuthorizedKeys(key)},
		"untrusted CA":                    {known: by("@cert-authority", otherCA), refused: "host key mismatch"},
		"expired":                         {known: by("@cert-authority", ca), ends: 1, refused: "expired"},
		"revoked CA": {
			known: by("@cert-authority", ca) + by("@revoked", ca) + "127.0.0.1 " + remotetest.AuthorizedKeys(key), refused: "revoked",
		},
	} {
		t.Run(name, func(t *testing.T) {
			certificate := &ssh.Certificate{
				Key: key.PublicKey(), CertType: ssh.HostCert, ValidPrincipals: []string{cmp.Or(test.name, "127.0.0.1")},
				ValidBefore: cmp.Or(test.ends, ssh.CertTimeInfinity),
			}
			if err := certificate.SignCert(rand.Reader, ca); err != nil {
				t.Fatal(err)
			}
			certified, err := ssh.NewCertSigner(certificate, key)
			if err != nil {
				t.Fatal(err)
			}
			plain, _ := newKey(t, "")
			h := remotetest.Start(t, remotetest.Config{HostKeys: []ssh.Signer{plain, key, certified}}).Host()
			h.HostKey, h.KnownHosts = "", writeFile(t, test.known)
			client, err := remote.Dial(t.Context(), h, remote.WithSystemKnownHosts())
			if err == nil {
				defer client.Close()
			}
			if (err != nil) != (test.refused != "") || err != nil && !strings.Contains(err.Error(), test.refused) {
				t.Errorf("got %v, want %q", err, test.refused)
			}
		})
	}
}

func TestKnownHosts_WarnsOnceAboutInvalidLines(t *testing.T) {
	var log bytes.Buffer
	pool := newPool(t, remote.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
	one, other := remotetest.Start(t, remotetest.Config{}).Host(), remotetest.Start(t, remotetest.Config{}).Host()
	file := writeFile(t, invalidLines+"127.0.0.1 "+one.HostKey+"127.0.0.1 "+other.HostKey)
	for _, h := range []remote.Host{one, other} {
		h.HostKey, h.KnownHosts = "", file
		mustRun(t, pool.On(h))
	}
	if warnings := strings.Count(log.String(), "ignoring invalid lines"); warnings != 1 {
		t.Errorf("got %d warnings, want 1:\n%s", warnings, log.String())
	}
}

// The library skips most invalid lines silently, unless they are the only ones in a file.
func TestKnownHosts_WarnsAboutEachInvalidLine(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{}).Host()
	valid := "127.0.0.1 " + strings.TrimSpace(h.HostKey) + " a comment of several words\r\n"
	lines := slices.Collect(strings.Lines(invalidLines))
	for _, hosts := range []string{"|1|truncated", "|1|c2FsdA==|*", "|2|c2FsdA==|aGFzaA==", "[db-1]", "db-1,!"} {
		lines = append(lines, hosts+" "+h.HostKey)
	}
	h.HostKey = ""
	for _, invalid := range lines {
		for want, files := range map[string][]string{
			"lines=3\n": {writeFile(t, valid+"# comment\n"+invalid+valid)},
			"lines=1\n": {writeFile(t, invalid), writeFile(t, valid)},
		} {
			var log bytes.Buffer
			logger := slog.New(slog.NewTextHandler(&log, nil))
			h.KnownHosts = strings.Join(files, "\n")
			client, err := remote.Dial(t.Context(), h, remote.WithSystemKnownHosts(), remote.WithLogger(logger))
			if err != nil {
				t.Fatalf("%.40q: %v", invalid, err)
			}
			client.Close()
			if !strings.Contains(log.String(), want) {
				t.Errorf("%.40q: got the warnings %q, want %q", invalid, log.String(), want)
			}
		}
	}
}

func TestKnownHosts_DamagedHashDoesNotIdentifyHost(t *testing.T) {
	h := remotetest.Start(t, remotetest.Config{}).Host()
	truncated := knownhosts.HashHostname("127.0.0.1")[:41]
	h.KnownHosts = writeFile(t, truncated+" "+h.HostKey)
	h.HostKey = ""
	quiet := remote.WithLogger(slog.New(slog.DiscardHandler))
	_, err := remote.Dial(t.Context(), h, remote.WithSystemKnownHosts(), quiet)
	if !as[*remote.UnknownHostError](err) {
		t.Errorf("got %v, want an unknown host", err)
	}
}

// TestKnownHosts_DefaultImpliesKnownHosts2 checks that known_hosts2 is also read when known_hosts is configured, as
// ssh does by default, and that errors name the original file rather than a copy.
func TestKnownHosts_DefaultImpliesKnownHosts2(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	t.Setenv("HOME", t.TempDir())
	usual := filepath.Join(os.Getenv("HOME"), ".ssh", "known_hosts")
	h := server.Host()
	line := "127.0.0.1 " + h.HostKey
	h.HostKey, h.KnownHosts = "", "~/.ssh/known_hosts"
	quiet := remote.WithLogger(slog.New(slog.NewTextHandler(io.Discard, nil)))

	writeTo(t, usual, invalidLines+"["+h.Address+"]:"+strconv.Itoa(h.Port)+" "+remotetest.AuthorizedKeys(first(newKey(t, ""))))
	_, err := remote.Dial(t.Context(), h, quiet)
	if wrong, ok := errors.AsType[*remote.HostKeyError](err); !ok || wrong.File != usual || !strings.Contains(err.Error(), usual+":6)") {
		t.Errorf("got %v, want a mismatch in line 6 of %s", err, usual)
	}
	writeTo(t, usual, invalidLines)
	writeTo(t, usual+"2", line)
	client, err := remote.Dial(t.Context(), h, quiet)
	if err != nil {
		t.Fatal(err)
	}
	_ = client.Close()
}

func writeTo(t *testing.T, path, text string) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}
