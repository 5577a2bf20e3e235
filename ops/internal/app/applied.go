package app

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	stackapplied "weir/infra/stack/applied"
	"weir/infra/stack/config"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/ui/table"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// UnappliedEdits returns the keys in which the checkout differs from the last successful update. It returns nil if either
// is unknown, for example with an inventory file or an invalid stack file.
func (a *App) UnappliedEdits(ctx context.Context) []string {
	p, err := a.Project()
	if err != nil {
		return nil
	}
	config, configErr := a.readUnpinned(p)
	s, err := drive.Known(p, a.Stack)
	if err != nil || configErr != nil {
		return nil
	}
	keys, _ := s.UnappliedEdits(ctx, config)
	return keys
}

// maxListedEdits limits the keys that a message lists.
const maxListedEdits = 5

// DescribeEdits returns a clause about the result of [App.UnappliedEdits], which must not be empty.
func DescribeEdits(keys []string) string {
	return "the checkout has unapplied edits (" + table.Clean(phrase.JoinTruncated(keys, maxListedEdits)) + ")"
}

// UseApplied makes the rest of the command read the configuration of the last successful update instead of the stack file,
// and returns that configuration. Only the SSH login still comes from the stack file, if that is valid. The caller owns dir,
// in which the substitute is written.
func (a *App) UseApplied(ctx context.Context, s *drive.Stack, dir string) (applied stackapplied.Record, err error) {
	p := s.Project
	if err := p.CheckStackFileCluster(a.Stack); err != nil {
		return applied, exit.Usage(err)
	}
	if err := s.PrepareKeys(); err != nil {
		return applied, err
	}
	cluster, err := s.Cluster(ctx)
	if err != nil {
		return applied, err
	}
	if applied, err = Applied(ctx, s); err != nil {
		return applied, err
	}
	text, config, err := a.appliedFile(ctx, s, applied)
	if err != nil {
		return applied, err
	}
	if _, err := a.readUnpinned(p); err != nil {
		a.Console.Note("the stack file is missing or invalid, so the repair also takes the SSH login from the last successful update")
	} else if edits := a.UnappliedEdits(ctx); len(edits) > 0 {
		a.Console.Note(DescribeEdits(edits) + "; the repair ignores them")
	}
	for _, m := range config.Machines {
		if _, err := cluster.Machine(m.Name); err != nil { // the update ran with --without
			a.ExcludedMachines = append(a.ExcludedMachines, m.Name)
		}
	}
	a.substitute = drive.Substitute{Stack: a.Stack, File: filepath.Join(dir, filepath.Base(p.StackFile(a.Stack)))}
	return applied, os.WriteFile(a.substitute.File, text, 0o600)
}

// Applied returns the configuration of the last successful update, or an error that explains how to record it.
func Applied(ctx context.Context, s *drive.Stack) (stackapplied.Record, error) {
	applied, err := s.Applied(ctx)
	if errors.Is(err, drive.ErrNotRecorded) {
		err = hint.Wrap(err, "check with `ops preview` that the checkout has no unwanted edits, then run `ops up`, which records it")
	}
	return applied, err
}

// appliedFile returns the stack file for a record, with the checkout's SSH login if that results in a valid file.
func (a *App) appliedFile(
	ctx context.Context, s *drive.Stack, applied stackapplied.Record,
) (text []byte, config config.Config, err error) {
	candidates := []stackapplied.Record{applied}
	if config, err := a.readUnpinned(s.Project); err == nil {
		if declared, err := s.Declared(ctx, config); err == nil {
			candidates = []stackapplied.Record{applied.WithLogin(declared), applied}
		}
	}
	for _, r := range candidates {
		if text, err = s.FileOf(ctx, r); err != nil {
			return nil, config, err
		}
		if config, err = ParseConfig(s.Project, a.Stack, text); err == nil {
			return text, config, nil
		}
	}
	return nil, config, hint.Wrap(fmt.Errorf("the applied configuration is not valid on this host: %w", err),
		"restore the files that it refers to, or correct the stack file and run `ops up` (docs/changes.md#repair-a-cluster)")
}
