package simulator

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"weir/ops/internal/app"
	"weir/ops/internal/machines"
	"weir/ops/internal/quorum"
	"weir/ops/internal/topics"
	"weir/ops/internal/topics/reassign"
	"weir/ops/internal/ui"
	"weir/provision/runlog"
)

// withApp calls do with an App for the cluster of the last finished update. Its project is a temporary directory with an
// inventory file and the session's reassignment record.
func (r *run) withApp(do func(*app.App) error) error {
	dir, err := os.MkdirTemp("", "weir-project")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	a := &app.App{
		Console:   &ui.Console{Out: consoleLines{&r.output}, Err: consoleLines{&r.output}, Now: time.Now},
		Inventory: filepath.Join(dir, "inventory.json"), Planned: r.file.declare().inventory, Network: r.network(),
	}
	r.recordFile = reassign.RecordFile(filepath.Dir(string(runlog.In(dir, r.cluster.Name))))
	defer func() { r.record, r.recordFile = r.currentRecord(), "" }()
	inventory, err := json.Marshal(r.cluster)
	err = errors.Join(err, os.WriteFile(a.Inventory, inventory, 0o600), os.MkdirAll(filepath.Dir(r.recordFile), 0o700))
	if len(r.record) > 0 {
		err = errors.Join(err, os.WriteFile(r.recordFile, r.record, 0o600))
	}
	if err != nil {
		return err
	}
	return do(a)
}

// currentRecord returns the content of the reassignment record, or nil if the file is missing.
func (r *run) currentRecord() []byte {
	if r.recordFile == "" {
		return r.record
	}
	content, _ := os.ReadFile(r.recordFile) // a missing file is an empty record
	return content
}

// ops runs a command line of the packages that need no Pulumi engine.
func (r *run) ops(ctx context.Context, args ...string) error {
	return r.withApp(func(a *app.App) error {
		root := &cobra.Command{SilenceErrors: true, SilenceUsage: true}
		root.AddCommand(slices.Concat(topics.Commands(a), quorum.Commands(a), machines.Commands(a))...)
		root.SetArgs(args)
		a.Args = args
		return root.ExecuteContext(a.WithJournal(ctx))
	})
}

// consoleLines sends the lines that a command prints to its output.
type consoleLines struct{ *output }

func (c consoleLines) Write(p []byte) (int, error) {
	for line := range bytes.Lines(p) {
		text, warns := strings.CutPrefix(strings.TrimSpace(string(line)), "warning: ")
		if warns || strings.Contains(text, soleVoter) {
			c.warn(text)
		}
	}
	return len(p), nil
}
