package app

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/connect"
	"weir/ops/drive"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/runlog"
	"weir/provision/timeout"
)

const (
	// sharing limits the time in which machines are sent, or asked, who did what: they may be off.
	shareTimeout = 2 * time.Second
	// sharedOn is the number of machines that keep it: one may be off, and another be replaced.
	sharedOn = 3
	// sharedRuns is the number of this computer's newest runs that are sent each time: some may have found no machine.
	sharedRuns = 20
	// sharedSize limits what a machine answers, in bytes.
	maxHistoryBytes = 4 << 20
)

// shareRuns has the cluster's machines keep who did what, for all who manage it. Those of this computer's containers do
// not, as nobody else does.
func (a *App) shareRuns(ctx context.Context, logs runlog.Dir) {
	lines := sync.OnceValue(func() []byte { return newestRuns(logs) })
	a.onSharingMachines(ctx, func(ctx context.Context, s *connect.Session, machine string) {
		_, _ = s.Run(ctx, machine, remote.Script{Step: "keep who did what", Root: true, Stdin: bytes.NewReader(lines()), Text: `set -e
umask 077
mkdir -p /var/log/weir
file=/var/log/weir/` + remote.Quote("runs-"+s.Cluster.Name+".jsonl") + `
exec 9>>"$file.lock"
flock -w 3 9
touch "$file"
sort -u - "$file" | tail -n 300 >"$file.new"
mv "$file.new" "$file"
`}) // the next run sends it again
	})
}

// newestRuns returns the newest runs that have ended, as JSON, a line each.
func newestRuns(logs runlog.Dir) []byte {
	all, _ := logs.Runs() // ops runs says what is wrong with a log
	var lines bytes.Buffer
	encoder := json.NewEncoder(&lines)
	for _, r := range all[:min(len(all), sharedRuns)] {
		if r.Outcome != runlog.Running {
			r.Rolls, r.Receipts = nil, nil // this computer has them
			_ = encoder.Encode(r)          // it fails for no run
		}
	}
	return lines.Bytes()
}

// Runs returns the runs of all who manage the cluster, the newest first: those that this computer has the logs of, and
// what the machines know of others.
func (a *App) Runs(ctx context.Context) ([]runlog.Run, error) {
	logs, _, err := a.RunLogs()
	if err != nil {
		return nil, err
	}
	all, err := logs.Runs()
	if err != nil {
		return nil, err
	}
	results := make(chan []runlog.Run, sharedOn)
	a.onSharingMachines(ctx, func(ctx context.Context, s *connect.Session, machine string) {
		r, err := s.Run(ctx, machine, remote.Script{Step: "ask who did what", Root: true, Limit: maxHistoryBytes,
			Text: "cat /var/log/weir/" + remote.Quote("runs-"+s.Cluster.Name+".jsonl") + " 2>/dev/null || true"})
		if err == nil {
			results <- readRuns(r.Stdout)
		}
	})
	close(results)
	known := map[string]bool{}
	for _, r := range all {
		known[r.ID] = true
	}
	for found := range results {
		for _, r := range found {
			if !known[r.ID] {
				known[r.ID] = true
				all = append(all, r)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b runlog.Run) int { return strings.Compare(b.ID, a.ID) }) // ids begin with the time
	return all, nil
}

// readRuns reads what a machine keeps. Lines that are none of ours are passed over.
func readRuns(text []byte) (all []runlog.Run) {
	for line := range bytes.Lines(text) {
		var r runlog.Run
		if json.Unmarshal(line, &r) == nil && r.ID != "" && !r.Started.IsZero() {
			all = append(all, r)
		}
	}
	return all
}

// onSharingMachines does something on the machines that keep who did what. It does nothing where the cluster is not known.
func (a *App) onSharingMachines(ctx context.Context, do func(ctx context.Context, s *connect.Session, machine string)) {
	ctx, cancel := timeout.Limit(ctx, shareTimeout)
	defer cancel()
	cluster, err := a.knownCluster(ctx)
	if err != nil {
		return
	}
	own := slices.DeleteFunc(slices.Clone(cluster.Machines), func(m inventory.Machine) bool { return m.Host.Container })
	if len(own) == 0 {
		return
	}
	s, err := connect.Open(ctx, cluster, a.Connection())
	if err != nil {
		return
	}
	defer s.Close() //nolint:errcheck // what is missing is sent with the next run
	parallel.Map(own[:min(len(own), sharedOn)], func(m inventory.Machine) struct{} {
		do(ctx, s, m.Name)
		return struct{}{}
	})
}

// knownCluster returns the cluster by the inventory file or the stack's state, without a question or a note.
func (a *App) knownCluster(ctx context.Context) (inventory.Cluster, error) {
	if a.Inventory != "" {
		return ReadInventory(a.Inventory)
	}
	p, err := a.Project()
	if err != nil {
		return inventory.Cluster{}, err
	}
	s, err := drive.Known(p, a.Stack)
	if err != nil {
		return inventory.Cluster{}, err
	}
	if config, err := a.ReadConfig(p); err == nil {
		s = WithHostKeys(s, config)
	}
	return s.Cluster(ctx)
}
