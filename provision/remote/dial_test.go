package remote_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/skeema/knownhosts"
	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	slower "weir/provision/remote/timeout"
	"weir/testenv/child"
)

const secret = "correct horse battery staple"

func newKey(t *testing.T, passphrase string) (ssh.Signer, string) {
	t.Helper()
	signer, text, err := remotetest.NewKey(passphrase)
	if err != nil {
		t.Fatal(err)
	}
	return signer, text
}

func ecdsaKey(t *testing.T) ssh.Signer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := ssh.NewSignerFromKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return signer
}

func writeFile(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func knownHostsFile(t *testing.T, h remote.Host, keys ...ssh.Signer) string {
	t.Helper()
	var lines strings.Builder
	for _, key := range keys {
		address := net.JoinHostPort(h.Address, strconv.Itoa(h.Port))
		lines.WriteString(knownhosts.Line([]string{address}, key.PublicKey()) + "\n")
	}
	return writeFile(t, lines.String())
}

// mustRun checks that r can run a script.
func mustRun(t *testing.T, r remote.Runner) {
	t.Helper()
	result, err := r.Run(t.Context(), remote.Script{Step: "test", Text: "echo hello"})
	if err != nil || string(result.Stdout) != "hello\n" {
		t.Fatalf("run: got %q, %v; want hello", result.Stdout, err)
	}
}

func TestDial_Succeeds(t *testing.T) {
	extra, extraText := newKey(t, "")
	locked, lockedText := newKey(t, secret)
	hostKeys := []ssh.Signer{ecdsaKey(t), first(newKey(t, ""))}
	base := remotetest.Config{HostKeys: hostKeys, AuthorizedKeys: []ssh.PublicKey{extra.PublicKey(), locked.PublicKey()}}
	password := remotetest.Config{HostKeys: hostKeys, User: "fams", Password: secret}
	interactive := password
	interactive.Interactive = true

	for name, test := range map[string]struct {
		config remotetest.Config
		change func(t *testing.T, h *remote.Host)
	}{
		"by a key in PEM form":            {base, func(*testing.T, *remote.Host) {}},
		"by a key file":                   {base, func(t *testing.T, h *remote.Host) { h.PrivateKey, h.PrivateKeyFile = "", writeFile(t, extraText) }},
		"by an encrypted key":             {base, func(_ *testing.T, h *remote.Host) { h.PrivateKey, h.Passphrase = lockedText, secret }},
		"by the agent":                    {base, func(t *testing.T, h *remote.Host) { h.PrivateKey, h.Agent = "", true; startAgent(t, extraText) }},
		"by the key when the agent fails": {base, func(t *testing.T, h *remote.Host) { h.Agent = true; startAgent(t, second(newKey(t, ""))) }},
		"by an encrypted key whose passphrase is in a file": {base, func(t *testing.T, h *remote.Host) {
			h.PrivateKey, h.PassphraseFile = lockedText, writeFile(t, secret+"\r\nand more\n")
		}},
		"by an encrypted key whose passphrase is in the environment": {base, func(t *testing.T, h *remote.Host) {
			h.PrivateKey = lockedText
			t.Setenv(remote.PassphraseVariable, secret)
		}},
		"by an encrypted key loaded in the agent": {base, func(t *testing.T, h *remote.Host) {
			h.PrivateKey, h.PrivateKeyFile, h.Agent = "", writeFile(t, lockedText), true
			startAgent(t, lockedText)
		}},
		"by an agent key with only the public key on disk": {base, func(t *testing.T, h *remote.Host) {
			path := writeFile(t, lockedText)
			if err := errors.Join(os.Remove(path), os.WriteFile(path+".pub", ssh.MarshalAuthorizedKey(locked.PublicKey()), 0o600)); err != nil {
				t.Fatal(err)
			}
			h.PrivateKey, h.PrivateKeyFile, h.Agent = "", path, true
			startAgent(t, lockedText)
		}},
		"by the specified key when the agent has more than MaxAuthTries": {base, func(t *testing.T, h *remote.Host) {
			h.PrivateKey, h.PrivateKeyFile, h.Agent = "", writeFile(t, lockedText), true
			startAgent(t, append(unauthorizedKeys(t, 8), lockedText)...)
		}},
		"with IdentitiesOnly": {base, func(t *testing.T, h *remote.Host) {
			h.PrivateKey, h.PrivateKeyFile, h.Agent, h.IdentitiesOnly = "", writeFile(t, extraText), true, true
			startAgent(t, unauthorizedKeys(t, 8)...)
		}},
		"by the agent at a custom socket": {base, func(t *testing.T, h *remote.Host) {
			startAgent(t, extraText)
			h.PrivateKey, h.Agent, h.AgentSocket = "", true, os.Getenv("SSH_AUTH_SOCK")
			t.Setenv("SSH_AUTH_SOCK", "/nonexistent")
		}},
		"by password":             {password, func(*testing.T, *remote.Host) {}},
		"by keyboard-interactive": {interactive, func(*testing.T, *remote.Host) {}},
		"with known_hosts": {base, func(t *testing.T, h *remote.Host) {
			h.HostKey, h.KnownHosts = "", knownHostsFile(t, *h, hostKeys...)
		}},
		"with known_hosts that has one of the machine's two keys": {base, func(t *testing.T, h *remote.Host) {
			h.HostKey, h.KnownHosts = "", knownHostsFile(t, *h, hostKeys[1])
		}},
		"with a host key alias in known_hosts": {base, func(t *testing.T, h *remote.Host) {
			h.HostKey, h.HostKeyAlias = "", "kafka-1"
			h.KnownHosts = writeFile(t, "kafka-1 "+remotetest.AuthorizedKeys(hostKeys[0]))
		}},
		"with one of the machine's two keys pinned": {base, func(_ *testing.T, h *remote.Host) {
			h.HostKey = remotetest.AuthorizedKeys(hostKeys[0])
		}},
		"with a line of ssh-keyscan pinned": {base, func(_ *testing.T, h *remote.Host) {
			h.HostKey = "# a comment\n\n[" + h.Address + "]:2222 " + remotetest.AuthorizedKeys(hostKeys[1])
		}},
		"with paths relative to the home directory": {base, func(t *testing.T, h *remote.Host) {
			key, known := writeFile(t, extraText), knownHostsFile(t, *h, hostKeys...)
			t.Setenv("HOME", filepath.Dir(filepath.Dir(key)))
			h.PrivateKey, h.HostKey = "", ""
			h.PrivateKeyFile, h.KnownHosts = homeRelative(key), homeRelative(known)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			server := remotetest.Start(t, test.config)
			h := server.Host()
			test.change(t, &h)
			client, err := remote.Dial(t.Context(), h)
			if err != nil {
				t.Fatal(err)
			}
			defer client.Close()
			mustRun(t, client)
		})
	}
}

func TestDial_Errors(t *testing.T) {
	_, unauthorized := newKey(t, "")
	_, locked := newKey(t, secret)
	other := first(newKey(t, ""))
	for name, test := range map[string]struct {
		config  remotetest.Config
		change  func(t *testing.T, h *remote.Host)
		check   func(err error) bool
		wantErr string
	}{
		"a machine without any host key": {
			change: func(_ *testing.T, h *remote.Host) { h.HostKey = "" },
			check:  is(remote.ErrNoHostKey), wantErr: "ssh-keyscan -p ",
		},
		"a host key that differs from the pinned one": {
			change: func(_ *testing.T, h *remote.Host) { h.HostKey = remotetest.AuthorizedKeys(other) },
			check:  as[*remote.HostKeyError], wantErr: "expected ssh-ed25519 " + ssh.FingerprintSHA256(other.PublicKey()),
		},
		"a host key that differs from known_hosts": {
			change: func(t *testing.T, h *remote.Host) { h.HostKey, h.KnownHosts = "", knownHostsFile(t, *h, other) },
			check:  as[*remote.HostKeyError], wantErr: "got ssh-ed25519 SHA256:",
		},
		"a reinstalled machine whose key is pinned": {
			change: func(_ *testing.T, h *remote.Host) { h.HostKey = remotetest.AuthorizedKeys(other) },
			check:  as[*remote.HostKeyError], wantErr: "set hostKey for kafka-1 to the output of `ssh-keyscan -p ",
		},
		"a host key of another type than the pinned one": {
			config: remotetest.Config{HostKeys: []ssh.Signer{ecdsaKey(t)}},
			change: func(_ *testing.T, h *remote.Host) { h.HostKey = remotetest.AuthorizedKeys(other) },
			check:  as[*remote.HostKeyError], wantErr: "got ecdsa-sha2-nistp256 SHA256:",
		},
		"a machine missing from known_hosts": {
			change: func(t *testing.T, h *remote.Host) { h.HostKey, h.KnownHosts = "", writeFile(t, "") },
			check:  as[*remote.UnknownHostError], wantErr: ">> ",
		},
		"a missing known_hosts file": {
			change: func(_ *testing.T, h *remote.Host) { h.HostKey, h.KnownHosts = "", "/nonexistent" },
			check:  is(os.ErrNotExist), wantErr: "knownHosts",
		},
		"a host key that differs from the alias's entry": {
			change: func(t *testing.T, h *remote.Host) {
				h.HostKey, h.HostKeyAlias = "", "kafka-1"
				h.KnownHosts = writeFile(t, "kafka-1 "+remotetest.AuthorizedKeys(other))
			},
			check: as[*remote.HostKeyError], wantErr: "ssh-keygen -R kafka-1 -f ",
		},
		"an alias missing from known_hosts": {
			change: func(t *testing.T, h *remote.Host) {
				h.HostKey, h.HostKeyAlias, h.KnownHosts = "", "it's/kafka", writeFile(t, "")
			},
			check: as[*remote.UnknownHostError], wantErr: `sed 's/^[^ ]*/its\/kafka/'`,
		},
		"a revoked key": {
			config: remotetest.Config{HostKeys: []ssh.Signer{other}},
			change: func(t *testing.T, h *remote.Host) {
				h.HostKey, h.KnownHosts = "", writeFile(t, "@revoked * "+remotetest.AuthorizedKeys(other))
			},
			check: as[*remote.HostKeyError], wantErr: "revoked",
		},
		"a key that is not authorized": {
			change: func(_ *testing.T, h *remote.Host) { h.PrivateKey = unauthorized },
			check:  as[*remote.AuthError], wantErr: "authorized_keys",
		},
		"a wrong password": {
			config: remotetest.Config{Password: "another"},
			change: func(_ *testing.T, h *remote.Host) { h.Password = secret },
			check:  as[*remote.AuthError], wantErr: "check the user name and password",
		},
		"an unknown user": {
			change: func(_ *testing.T, h *remote.Host) { h.User = "nobody" },
			check:  as[*remote.AuthError], wantErr: "user nobody",
		},
		"an encrypted key without passphrase": {
			change: func(_ *testing.T, h *remote.Host) { h.PrivateKey = locked },
			check:  is(remote.ErrPassphraseMissing), wantErr: "set passphrase or passphraseFile",
		},
		"an encrypted key with a wrong passphrase": {
			change: func(_ *testing.T, h *remote.Host) { h.PrivateKey, h.Passphrase = locked, secret+"!" },
			check:  is(remote.ErrPassphraseWrong), wantErr: "wrong passphrase for the private key",
		},
		"an encrypted key that the agent does not hold": {
			change: func(t *testing.T, h *remote.Host) { h.PrivateKey, h.Agent = locked, true; startAgent(t, unauthorized) },
			check:  is(remote.ErrPassphraseMissing), wantErr: "ssh-add",
		},
		"a missing passphrase file": {
			change: func(_ *testing.T, h *remote.Host) { h.PrivateKey, h.PassphraseFile = locked, "/nonexistent" },
			check:  is(os.ErrNotExist), wantErr: "passphraseFile",
		},
		"a missing agent": {
			change: func(_ *testing.T, h *remote.Host) { h.Agent, h.AgentSocket = true, "/nonexistent" },
			check:  is(os.ErrNotExist), wantErr: "ssh-agent",
		},
		"an invalid private key": {
			change: func(_ *testing.T, h *remote.Host) { h.PrivateKey = secret },
			check:  func(error) bool { return true }, wantErr: "not a private key",
		},
		"no way to authenticate": {
			change: func(_ *testing.T, h *remote.Host) { h.PrivateKey = "" },
			check:  is(remote.ErrNoCredentials), wantErr: "set privateKeyFile",
		},
		"a port where nothing listens": {
			change: func(t *testing.T, h *remote.Host) { h.Port = child.Port(t) },
			check:  as[*remote.UnreachableError], wantErr: "check that the machine is up and sshd is listening",
		},
		"an address with a port in it": {
			change: func(_ *testing.T, h *remote.Host) { h.Address = "127.0.0.1:22" },
			check:  func(error) bool { return true }, wantErr: "set port separately",
		},
		"a loop of jump hosts": {
			change: func(_ *testing.T, h *remote.Host) { h.Jump = h },
			check:  func(error) bool { return true }, wantErr: "loop",
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := remotetest.Start(t, test.config)
			h := server.Host()
			h.Name = "kafka-1"
			test.change(t, &h)
			client, err := remote.Dial(t.Context(), h)
			if err == nil {
				_ = client.Close()
				t.Fatal("got a connection")
			}
			if !test.check(err) || !as[*remote.ConnectError](err) {
				t.Errorf("wrong cause: %#v", err)
			}
			for _, want := range []string{"machine kafka-1", test.wantErr} {
				if !strings.Contains(err.Error(), want) {
					t.Errorf("the message lacks %q: %v", want, err)
				}
			}
			if strings.Contains(err.Error(), secret) || strings.Contains(err.Error(), "PRIVATE KEY") {
				t.Errorf("the message holds a secret: %v", err)
			}
		})
	}
}

func TestDial_Timeouts(t *testing.T) {
	t.Run("handshake timeout", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			mute, dialer := startInMemory(t, remotetest.Config{Unresponsive: true})
			_, err := remote.Dial(t.Context(), mute.Host(), dialer, remote.WithTimeouts(time.Second, 50*time.Millisecond))
			if !as[*remote.UnreachableError](err) || !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Errorf("got %v, want an UnreachableError with a deadline", err)
			}
		})
	})
	t.Run("context deadline", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			mute, dialer := startInMemory(t, remotetest.Config{Unresponsive: true})
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			defer cancel()
			_, err := remote.Dial(ctx, mute.Host(), dialer)
			if !errors.Is(err, context.DeadlineExceeded) || as[*remote.UnreachableError](err) {
				t.Errorf("got %v, want the context's error alone", err)
			}
		})
	})
}

func TestDial_WaitsForRejectionOfPassword(t *testing.T) {
	const handshake = 5 * time.Second
	for name, test := range map[string]struct {
		config  remotetest.Config
		want    func(error) bool
		elapsed time.Duration
	}{
		"slow rejection": {
			config: remotetest.Config{RejectionDelay: 6 * time.Second},
			want:   as[*remote.AuthError], elapsed: 6 * time.Second,
		},
		"no response to the password": {
			config: remotetest.Config{RejectionDelay: time.Minute},
			want:   as[*remote.UnreachableError], elapsed: 8 * time.Second,
		},
		"frozen machine": {
			config: remotetest.Config{Unresponsive: true},
			want:   as[*remote.UnreachableError], elapsed: handshake,
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				test.config.Password = "correct"
				server, dialer := startInMemory(t, test.config)
				h := server.Host()
				h.Password = "wrong"
				began := time.Now()
				_, err := remote.Dial(t.Context(), h, dialer, remote.WithTimeouts(time.Second, handshake))
				elapsed := time.Since(began)
				if !test.want(err) {
					t.Errorf("got the wrong kind of error: %v", err)
				}
				if elapsed != test.elapsed {
					t.Errorf("got an error after %v, want one after %v", elapsed, test.elapsed)
				}
			})
		})
	}
}

// startInMemory starts a server for a synctest bubble, and returns the option that dials it. Its commands hang.
func startInMemory(t *testing.T, config remotetest.Config) (*remotetest.Server, remote.Option) {
	config.Listener = remotetest.NewListener("machine.invalid:22")
	server := remotetest.Start(t, config)
	server.InjectFault(remotetest.Hang)
	return server, remote.WithDialer(config.Listener)
}

func TestDial_TimeoutSuggestsSlowFlag(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 100 * time.Millisecond
		server, dialer := startInMemory(t, remotetest.Config{Name: "kafka-1", HandshakeDelay: 3 * limit})
		slow := server.Host()
		_, err := remote.Dial(t.Context(), slow, dialer, remote.WithTimeouts(time.Second, limit))
		want := fmt.Sprintf("machine kafka-1 (%s:%d): unreachable: no response within 100ms; to wait longer, pass --slow 3 or set WEIR_SLOW=3; ", slow.Address, slow.Port)
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("got  %v\nwant %s", err, want)
		}
		client, err := remote.Dial(slower.With(t.Context(), 4), slow, dialer, remote.WithTimeouts(time.Second, limit))
		if err != nil {
			t.Fatalf("with a longer timeout: %v", err)
		}
		_ = client.Close()
	})
}

func TestInsecureWarnsOnEveryConnection(t *testing.T) {
	server := remotetest.Start(t, remotetest.Config{})
	h := server.Host()
	h.HostKey, h.InsecureIgnoreHostKey = "", true
	var log bytes.Buffer
	for range 2 {
		client, err := remote.Dial(t.Context(), h, remote.WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
		if err != nil {
			t.Fatal(err)
		}
		_ = client.Close()
	}
	if got := strings.Count(log.String(), "level=WARN"); got != 2 {
		t.Errorf("got %d warnings, want 2:\n%s", got, log.String())
	}
}

func TestJump(t *testing.T) {
	bastion := remotetest.Start(t, remotetest.Config{Name: "bastion"})
	middle := remotetest.Start(t, remotetest.Config{Name: "middle"})
	inner := remotetest.Start(t, remotetest.Config{Name: "inner"})
	outermost, between, h := bastion.Host(), middle.Host(), inner.Host()
	between.Jump = &outermost
	h.Jump = &between

	t.Run("reaches a machine behind two others", func(t *testing.T) {
		client, err := remote.Dial(t.Context(), h)
		if err != nil {
			t.Fatal(err)
		}
		mustRun(t, client)
		_ = client.Close()
		if _, err := client.Run(t.Context(), remote.Script{Text: "true"}); !errors.Is(err, remote.ErrClosed) {
			t.Errorf("after Close: got %v, want ErrClosed", err)
		}
	})
	t.Run("names the jump host that refuses", func(t *testing.T) {
		bad := outermost
		bad.PrivateKey = second(newKey(t, ""))
		broken := h
		broken.Jump = &bad
		_, err := remote.Dial(t.Context(), broken)
		if !as[*remote.AuthError](err) || !strings.Contains(err.Error(), "connect to machine inner through jump host: machine bastion") {
			t.Errorf("got %v", err)
		}
	})
	t.Run("reports that the machine is unreachable from the jump host", func(t *testing.T) {
		broken := h
		broken.Port = child.Port(t)
		_, err := remote.Dial(t.Context(), broken)
		if !as[*remote.UnreachableError](err) || !strings.Contains(err.Error(), "via machine middle") {
			t.Errorf("got %v", err)
		}
	})
}

func TestIPv6(t *testing.T) {
	for _, address := range []string{"::1", "[::1]"} {
		h := remote.Host{Address: address, Port: child.Port(t), HostKey: remotetest.AuthorizedKeys(first(newKey(t, ""))), Password: "x"}
		_, err := remote.Dial(t.Context(), h)
		var connect *remote.ConnectError
		if !errors.As(err, &connect) || connect.Address != "[::1]:"+strconv.Itoa(h.Port) {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

func startAgent(t *testing.T, keyTexts ...string) {
	t.Helper()
	ring := agent.NewKeyring()
	for _, text := range keyTexts {
		key, err := ssh.ParseRawPrivateKeyWithPassphrase([]byte(text), []byte(secret))
		if err != nil {
			key, err = ssh.ParseRawPrivateKey([]byte(text))
		}
		if err == nil {
			err = ring.Add(agent.AddedKey{PrivateKey: key})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	dir, err := os.MkdirTemp("", "agent") // t.TempDir can exceed the length limit for socket paths
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	listener, err := net.Listen("unix", filepath.Join(dir, "s"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	t.Setenv("SSH_AUTH_SOCK", listener.Addr().String())
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go agent.ServeAgent(ring, conn) // returns when the client disconnects
		}
	}()
}

// unauthorizedKeys returns n private keys that no server accepts.
func unauthorizedKeys(t *testing.T, n int) []string {
	t.Helper()
	var texts []string
	for range n {
		texts = append(texts, second(newKey(t, "")))
	}
	return texts
}

func homeRelative(path string) string {
	return "~/" + filepath.Join(filepath.Base(filepath.Dir(path)), filepath.Base(path))
}

func is(target error) func(error) bool {
	return func(err error) bool { return errors.Is(err, target) }
}

func as[T error](err error) bool {
	_, ok := errors.AsType[T](err)
	return ok
}

func first[A, B any](a A, _ B) A  { return a }
func second[A, B any](_ A, b B) B { return b }
