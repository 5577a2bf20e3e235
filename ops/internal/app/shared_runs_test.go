package app

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/ui"
	"weir/provision/inventory"
	"weir/provision/network"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// partlyDown is a transport whose machines accept every script, unless they are down.
type partlyDown struct {
	network.Transport
	down []string
}

func (p partlyDown) Connect(_ context.Context, h remote.Host) error {
	if slices.Contains(p.down, h.Name) {
		return errors.New("no route to host")
	}
	return nil
}

func (partlyDown) On(remote.Host) remote.Connection { return accepting{} }

type accepting struct{ remote.Connection }

func (accepting) Run(context.Context, remote.Script) (remote.Result, error) {
	return remote.Result{}, nil
}

func TestShareRuns_WarnsIfNoMachineHasTheRun(t *testing.T) {
	cluster := inventory.Cluster{Name: "prod"}
	for _, name := range []string{"a", "b"} {
		m := inventory.Machine{Name: name, Address: name + ".invalid"}
		m.Host = remote.Host{Name: name, Address: m.Address}
		cluster.Machines = append(cluster.Machines, m)
	}
	text, err := json.Marshal(cluster)
	file := filepath.Join(t.TempDir(), "inventory.json")
	if err := errors.Join(err, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		down  []string
		warns bool
	}{
		"one machine is down":   {down: []string{"a"}},
		"all machines are down": {down: []string{"a", "b"}, warns: true},
	} {
		t.Run(name, func(t *testing.T) {
			var stderr strings.Builder
			console := &ui.Console{Out: io.Discard, Err: &stderr, Now: time.Now}
			a := &App{Console: console, Inventory: file, Network: network.Over(partlyDown{down: c.down})}
			a.shareRuns(t.Context(), runlog.In(t.TempDir(), "prod"))
			const warning = "other operators cannot see this run until your next one shares it: no route to host"
			if got := stderr.String(); strings.Contains(got, warning) != c.warns {
				t.Errorf("got %q, want a warning: %t", got, c.warns)
			}
		})
	}
}
