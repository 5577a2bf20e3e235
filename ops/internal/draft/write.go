package draft

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"

	"weir/infra/stack/stackfile"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/newfile"
	"weir/ops/internal/exit"
	"weir/provision/message/hint"
)

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil || !errors.Is(err, fs.ErrNotExist)
}

// WithoutCluster returns the lines of a stack file other than weir:cluster, such as secrets, and reports whether the
// file declares a cluster.
func WithoutCluster(file string) (lines []byte, declared bool, err error) {
	text, err := stackfile.Read(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	if lines, declared, err = stackfile.WithoutCluster(text); err != nil {
		return nil, false, exit.Usage(hint.Wrap(fmt.Errorf("cannot parse %s: %w", file, err),
			"fix the file, or remove it after checking that it contains no secrets you need"))
	}
	return lines, declared, nil
}

// Restore rebuilds a missing stack file from the applied configuration.
func Restore(ctx context.Context, a *app.App, p drive.Project) (written bool, err error) {
	s, err := a.Engine(p)
	if err != nil {
		return false, err
	}
	if err := s.Damaged(); err != nil {
		return false, exit.Usage(fmt.Errorf("%w; %s", err, s.RestoreHint()))
	}
	text, applied, err := s.LastFile(ctx)
	if text == nil || err != nil {
		return false, err
	}
	file := p.StackFile(a.Stack)
	if err := newfile.Write(file, text, 0o644); errors.Is(err, fs.ErrExist) {
		return false, exit.Usage(hint.Wrap(fmt.Errorf("%s has no weir:cluster section, but was not overwritten because it may contain secrets", file),
			"rename the file and try again"))
	} else if err != nil {
		return false, err
	}
	source := "the last successful update"
	if !applied {
		source = "the last update, which failed"
	} else if partly, _ := s.PartlyApplied(ctx); partly { // the preview reports an unreadable state
		a.Console.Warn("a later update is unfinished; the restored file does not have its edits, so `ops up` would undo them")
	}
	a.Console.Note(fmt.Sprintf("restored %s from %s, without comments; to compare it with the machines, run `ops preview --stack %s`", app.Relative(file), source, a.Stack))
	return true, nil
}

// withSafeguards adds the keys that are off by default only because older stacks omit them.
func (d Draft) withSafeguards(name string) Draft {
	_, builtin := Builtin(name)
	disposable := builtin && d.Containers > 0
	d.hideInventory = d.Recovered == nil // a recovered stack may have scripts that read the output
	switch {
	case d.Containers == 0:
		d.diskReserve = "1g" // a segment of the default size, which is the most that ops disk free copies at a time
	case !disposable:
		d.diskReserve = "64m" // containers share this host's disk
	}
	return d
}

// Write validates a new stack and writes its file atomically. Other lines in an existing file are preserved.
func Write(a *app.App, p drive.Project, name string, d Draft, force bool) error {
	if err := chooseSubnet(a, p, name, &d); err != nil {
		return err
	}
	text, err := d.withSafeguards(name).YAML(name)
	if err != nil {
		return err
	}
	file := p.StackFile(name)
	others, declared, err := WithoutCluster(file)
	if err != nil {
		return err
	}
	first, rest, _ := strings.Cut(string(text), "\n") // the first line contains the next command to run
	text = stackfile.ClusterLast(append([]byte(a.ExpandCommands(first)+"\n"+schemaComment+rest), others...))
	config, err := app.ParseConfig(p, name, text)
	if err != nil {
		return exit.Usage(fmt.Errorf("invalid stack configuration: %w", err))
	}
	if len(others) == 0 && config.ContainerCount() < len(config.Machines) { // container-only stacks are never shared with other hosts
		salt, err := p.Salt(context.Background(), name)
		if err != nil {
			return err
		}
		if salt != "" {
			text = stackfile.WithSalt(text, salt)
		}
	}
	if force || !declared && exists(file) {
		err = renameio.WriteFile(file, text, 0o644, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(file)))
	} else {
		err = newfile.Write(file, text, 0o644)
	}
	if err != nil {
		return err
	}
	a.Console.Note("wrote " + app.Relative(file))
	if err := writeSchema(a, p); err != nil {
		return err
	}
	created, err := p.Create()
	if created {
		a.Console.Note("wrote Pulumi.yaml to make this directory a project; commit these files (the state and its secrets go in .weir, which Git ignores)")
	}
	return err
}
