package machines

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"weir/ops/internal/app/apptest"
	"weir/ops/internal/exit"
	"weir/provision/machine/journal"
	"weir/provision/network"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/workstation/runlog"
)

// noTunnel is a network with one machine, which only runs scripts.
type noTunnel struct {
	remote.Runner
	remote.Machines
}

func (n noTunnel) On(remote.Host) remote.Connection         { return n }
func (noTunnel) Connect(context.Context, remote.Host) error { return nil }

func (noTunnel) DialContext(context.Context, string, string) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

func TestExec_IsLoggedWithoutSecretsOrOutput(t *testing.T) {
	a, _ := apptest.WithInput(t, "")
	a.Inventory = filepath.Join(t.TempDir(), "inventory.json")
	const cluster = `{"name": "lab", "machines": [{"name": "a", "address": "127.0.0.1",
		"host": {"name": "a", "address": "127.0.0.1", "password": "ssh-marker", "insecureIgnoreHostKey": true}}]}`
	if err := os.WriteFile(a.Inventory, []byte(cluster), 0o600); err != nil {
		t.Fatal(err)
	}
	m := remotetest.New("a").On(remotetest.Step("run the command"), remotetest.Exit(3, "output-marker")).On(remotetest.Any(), remotetest.Stdout(""))
	a.Network = network.Over(noTunnel{Runner: m})
	a.Args = []string{"exec", "--", "tool", "ssh-marker", "--password", "flag-marker"}
	root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(Commands(a)...)
	root.SetArgs(a.Args)
	if err := root.ExecuteContext(a.WithJournal(t.Context())); !errors.Is(err, exit.Failed) {
		t.Fatalf("got %v, want the command's failure", err)
	}

	const want = "exec -- tool [secret] --password [secret]"
	logs, _, _ := a.RunLogs()
	run, entries, err := logs.Find(runlog.Last)
	if err != nil || run.Command != want || run.Outcome != runlog.Failed || len(entries) != 3 || entries[1].Step.Detail != "exit code 3" {
		t.Fatalf("got %+v with %+v, %v; want %q as failed with exit code 3", run, entries, err, want)
	}
	if listed, err := a.Runs(t.Context()); err != nil || len(listed) != 1 {
		t.Errorf("ops runs lists %+v, %v; want the session", listed, err)
	}
	if first := m.Scripts()[0]; first.Step != journal.Step || !strings.Contains(string(first.Stdin), "stack=lab run="+run.ID+` action="ops `+want+`"`) {
		t.Errorf("the first script is %q with %q, want the journal line", first.Step, first.Stdin)
	}
	for _, s := range m.Scripts() {
		if strings.Contains(string(s.Stdin), "marker") {
			t.Errorf("script %q sent %q, want no secret and no output", s.Step, s.Stdin)
		}
	}
}

func TestSession_DoesNotBlockChanges(t *testing.T) {
	a, _ := apptest.WithInput(t, "")
	a.Inventory = filepath.Join(t.TempDir(), "inventory.json")
	if err := os.WriteFile(a.Inventory, []byte(`{"name": "lab"}`), 0o600); err != nil {
		t.Fatal(err)
	}
	other := *a
	if err := a.LogSession(t.Context(), func(*runlog.Log) error { return other.CheckNoRun() }); err != nil {
		t.Errorf("during a session: %v", err)
	}
}
