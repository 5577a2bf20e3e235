package stacks

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/draft"
	"weir/ops/internal/drive"
	"weir/provision/network/networktest"
	"weir/provision/remote/remotetest"
)

func keyFile(t *testing.T, s *remotetest.Server) string {
	file := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(file, []byte(s.Host().PrivateKey), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestPin_ScansThroughJumpHost(t *testing.T) {
	jump, machine := remotetest.Start(t, remotetest.Config{}), remotetest.Start(t, remotetest.Config{})
	a, shown := apptest.WithInput(t, "yes\nyes\n")
	a.Stack = "lab"
	d := draft.Draft{
		SSH: config.SSH{
			User: "root", PrivateKeyFile: keyFile(t, jump),
			Jump: &config.Jump{Address: "127.0.0.1", Port: jump.Host().Port},
		},
		Machines: []config.Machine{{Name: "a", Address: "127.0.0.1", Port: machine.Host().Port}},
	}
	if err := (commands{a}).pin(t.Context(), drive.Project{Root: t.TempDir()}, &d); err != nil {
		t.Fatal(err)
	}
	text, err := d.ReachYAML()
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*remotetest.Server{jump, machine} {
		key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(s.Host().HostKey))
		if err != nil || !strings.Contains(string(text), strings.TrimSpace(s.Host().HostKey)) || !strings.Contains(shown.String(), ssh.FingerprintSHA256(key)) {
			t.Errorf("key %s was not shown and pinned (%v):\n%s\n%s", s.Host().HostKey, err, shown, text)
		}
	}
	if jump.Dialled() < 2 {
		t.Errorf("the jump host had %d connections, want one for its key and one for the machine's", jump.Dialled())
	}
}

func TestDetectArchitectures_DoesNotDependOnWorkstation(t *testing.T) {
	for uname, want := range map[string]string{"x86_64": "amd64", "aarch64": "arm64", "sparc": ""} {
		bin := t.TempDir()
		if err := os.WriteFile(filepath.Join(bin, "uname"), []byte("#!/bin/sh\necho "+uname+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
		s := remotetest.Start(t, remotetest.Config{Env: []string{"PATH=" + bin + ":" + os.Getenv("PATH")}})
		d := draft.Draft{Machines: []config.Machine{
			{Name: "a", Address: "127.0.0.1", Port: s.Host().Port, HostKey: s.Host().HostKey},
		}}
		config := config.Config{Machines: d.Machines, SSH: config.SSH{PrivateKeyFile: keyFile(t, s)}}
		err := commands{&app.App{Network: networktest.New(t)}}.detectArchitectures(t.Context(), &d, config, "")
		if err != nil || d.Machines[0].Architecture != want {
			t.Errorf("%s: got %q, %v; want %q", uname, d.Machines[0].Architecture, err, want)
		}
	}
}
