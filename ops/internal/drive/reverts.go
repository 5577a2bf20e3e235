package drive

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/common/apitype"

	"weir/ops/internal/drive/revert"
	"weir/ops/internal/drive/statestore"
	"weir/provision/remote/timeout"
	"weir/provision/workstation/runlog"
)

const (
	// revertsTimeout limits reading the stack's history and Git's. A cloud backend needs a few seconds.
	revertsTimeout = time.Minute
	// maxHistory is the number of history entries that are searched for the update that changed a setting.
	maxHistory = 100
)

// Reverts returns the applied changes that the stack file would undo because the checkout is out of date.
func (s *Stack) Reverts(ctx context.Context) ([]revert.Revert, error) {
	if s.Options.Repair != nil {
		return nil, nil
	}
	ctx, cancel := timeout.Limit(ctx, revertsTimeout)
	defer cancel()
	return revert.Find(ctx, s.Project.Root, s.file(), func() ([]revert.Update, error) { return s.updates(ctx) })
}

// history returns the updates among the latest entries of the history, newest first, since the stack was last destroyed. Failed
// updates count, because they may have been applied in part. Refreshes and repairs do not, because they apply no edit.
func (s *Stack) history(ctx context.Context, limit int) (updates []statestore.Change, err error) {
	if !s.Exists() {
		return nil, nil
	}
	entries, err := s.Store.History(ctx, limit)
	for _, c := range entries {
		if c.Kind == apitype.DestroyUpdate {
			break
		}
		if c.Kind == apitype.UpdateUpdate && c.Config != nil && strings.Trim(c.Message, `"`) != repairMessage { // the Automation API quotes it
			updates = append(updates, c)
		}
	}
	return updates, err
}

// updates converts the history for [revert.Find].
func (s *Stack) updates(ctx context.Context) (updates []revert.Update, err error) {
	history, err := s.history(ctx, maxHistory)
	if err != nil {
		return nil, err
	}
	runs, err := s.Project.Runs(s.Name).Runs()
	if err != nil {
		return nil, err
	}
	shared := s.SharedBackend() != ""
	for _, c := range history {
		updates = append(updates, revert.Update{
			Started: c.Started, Commit: c.Environment.Head, Author: c.Environment.Author, Config: c.Config, Hidden: c.Hidden, Message: c.Message,
			Local: !shared || slices.ContainsFunc(runs, func(r runlog.Run) bool { return covers(r, c.Started) }),
		})
	}
	return updates, nil
}

// covers reports whether a run was in progress at a time that is only known to the second.
func covers(r runlog.Run, t time.Time) bool {
	end := r.Started.Add(time.Duration(r.Seconds * float64(time.Second)))
	return !t.Before(r.Started.Truncate(time.Second)) && !t.After(end)
}
