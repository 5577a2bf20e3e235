package app

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"weir/ops/internal/drive"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

const (
	// shareTimeout limits uploading or downloading the run history, because machines may be down.
	shareTimeout = 2 * time.Second
	// sharedOn is the number of machines that store the run history. Three allow for one being down and another
	// being replaced.
	sharedOn = 3
	// sharedRuns is the number of recent local runs that are uploaded each time, in case earlier uploads
	// failed.
	sharedRuns = 20
	// maxHistoryBytes limits the size of the run history read from a machine.
	maxHistoryBytes = 4 << 20
)

// shareRuns uploads the run history to the cluster's machines, so that all operators can see who did what.
// Local containers are skipped, because they have only one operator.
func (a *App) shareRuns(ctx context.Context, logs runlog.Dir) {
	lines := sync.OnceValue(func() []byte { return newestRuns(logs) })
	err := a.onSharingMachines(ctx, func(ctx context.Context, s *opsconn.Session, machine string) error {
		_, err := s.Run(ctx, machine, remote.Script{
			Step: "upload the run history", Root: true, Stdin: bytes.NewReader(lines()), Text: `set -e
umask 077
mkdir -p /var/log/weir
file=` + historyFile(logs, s.Cluster.Name) + `
exec 9>>"$file.lock"
flock -w 3 9
touch "$file"
sort -u - "$file" | tail -n 300 >"$file.new"
mv "$file.new" "$file"
`})
		return err
	})
	if err != nil {
		a.Console.Warn("other operators cannot see this run until your next one shares it: " + remote.Reason(err))
	}
}

// historyFile returns the quoted path on the machines that holds the summaries of a directory's logs.
func historyFile(logs runlog.Dir, cluster string) string {
	return remote.Quote("/var/log/weir/" + filepath.Base(string(logs)) + "-" + cluster + ".jsonl")
}

// newestRuns returns the most recent finished runs as JSON lines.
func newestRuns(logs runlog.Dir) []byte {
	all, _ := logs.Runs() // ops runs reports problems with the logs
	var lines bytes.Buffer
	encoder := json.NewEncoder(&lines)
	for _, r := range all[:min(len(all), sharedRuns)] {
		if r.Outcome != runlog.Running {
			r.Rolls, r.Receipts = nil, nil // these details stay in the local log
			_ = encoder.Encode(r)          // encoding a Run cannot fail
		}
	}
	return lines.Bytes()
}

// Runs returns the runs and sessions of all operators, newest first. It merges the local logs with the history stored on the
// machines.
func (a *App) Runs(ctx context.Context) ([]runlog.Run, error) {
	logs, _, err := a.RunLogs()
	if err != nil {
		return nil, err
	}
	all, err := logs.Runs()
	if err != nil {
		return nil, err
	}
	sessions, err := logs.Sessions().Runs()
	if err != nil {
		return nil, err
	}
	all = append(all, sessions...)
	results := make(chan []runlog.Run, sharedOn)
	// The local runs are still listed while the machines are down.
	_ = a.onSharingMachines(ctx, func(ctx context.Context, s *opsconn.Session, machine string) error {
		r, err := s.Run(ctx, machine, remote.Script{Step: "read the run history", Root: true, Limit: maxHistoryBytes,
			Text: "cat " + historyFile(logs, s.Cluster.Name) + " " + historyFile(logs.Sessions(), s.Cluster.Name) + " 2>/dev/null || true"})
		if err == nil {
			results <- readRuns(r.Stdout)
		}
		return err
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
	slices.SortStableFunc(all, func(a, b runlog.Run) int { return strings.Compare(b.ID, a.ID) }) // IDs start with a timestamp
	return all, nil
}

// readRuns parses the run history from a machine, skipping invalid lines.
func readRuns(text []byte) (all []runlog.Run) {
	for line := range bytes.Lines(text) {
		var r runlog.Run
		if json.Unmarshal(line, &r) == nil && r.ID != "" && !r.Started.IsZero() {
			all = append(all, r)
		}
	}
	return all
}

// onSharingMachines calls do for each machine that stores the run history, and returns an error if it fails for all of
// them. It does nothing if the cluster is unknown.
func (a *App) onSharingMachines(ctx context.Context, do func(context.Context, *opsconn.Session, string) error) error {
	reading, cancel := timeout.Limit(ctx, shareTimeout)
	defer cancel()
	cluster, err := a.knownCluster(reading)
	if err != nil {
		return nil
	}
	own := slices.DeleteFunc(slices.Clone(cluster.Machines), func(m inventory.Machine) bool { return m.Host.Container })
	if len(own) == 0 {
		return nil
	}
	s, err := opsconn.Open(ctx, cluster, a.Connection())
	if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel = timeout.Limit(ctx, shareTimeout)
	defer cancel()
	errs := parallel.Map(own[:min(len(own), sharedOn)], func(m inventory.Machine) error { return do(ctx, s, m.Name) })
	if slices.Contains(errs, nil) {
		return nil
	}
	return errors.Join(errs...)
}

// knownCluster returns the cluster from the inventory file or the stack's state, without prompting or printing
// anything.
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
	s.Resolver = cmp.Or(a.Resolver, s.Resolver)
	if config, err := a.ReadConfig(p); err == nil {
		s = WithHostKeys(s, config)
	}
	return s.Cluster(ctx)
}
