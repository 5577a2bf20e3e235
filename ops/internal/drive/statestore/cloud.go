package statestore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/renameio/v2"

	"weir/ops/internal/drive/cli"
	"weir/ops/internal/drive/state"
	"weir/provision/remote/timeout"
)

// cloud is a remote backend that is accessed through the Pulumi CLI: S3, GCS, Azure or Pulumi Cloud.
type cloud struct{ Stack }

// fetchTimeout limits the download of a remote state.
const fetchTimeout = 30 * time.Second

func (c cloud) Fetch(ctx context.Context) error {
	ctx, cancel := timeout.Limit(ctx, fetchTimeout)
	defer cancel()
	text, err := c.export(ctx)
	file := c.StateFile()
	switch is, statErr := os.Stat(file); {
	case errors.Is(err, errNoState):
		return os.RemoveAll(file)
	case err != nil && statErr == nil:
		c.Notify(fmt.Sprintf("state backend %s is unreachable; using the cached state from %s", c.URL, is.ModTime().Format(time.DateTime)))
		return nil
	case err != nil:
		return fmt.Errorf("read the state of stack %s from %s: %w", c.Name, c.URL, err)
	}
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		return err
	}
	return renameio.WriteFile(file, text, 0o600, renameio.IgnoreUmask(), renameio.WithTempDir(filepath.Dir(file)))
}

func (c cloud) Saved(ctx context.Context) error { return c.Fetch(ctx) }

func (c cloud) Begin(ctx context.Context) error { return c.runCLI(ctx, "stack", "init") }

func (c cloud) export(ctx context.Context) ([]byte, error) {
	out, err := c.exported(ctx)
	if err != nil {
		names, listErr := c.Stacks(ctx)
		if listErr != nil || slices.Contains(names, c.Name) {
			return nil, err
		}
		return nil, errNoState
	}
	var exported struct {
		Version    int             `json:"version"`
		Deployment json.RawMessage `json:"deployment"`
	}
	if err := json.Unmarshal(out, &exported); err != nil {
		return nil, err
	}
	return json.Marshal(map[string]any{"version": exported.Version, "checkpoint": map[string]any{"latest": exported.Deployment}})
}

func (c cloud) Edit(ctx context.Context, change func(state.Object) bool) (changed bool, err error) {
	err = c.WhenFree(ctx, func() error {
		if err := c.probeLock(ctx); err != nil { // a live run also has pending operations
			return err
		}
		text, err := c.exported(ctx)
		if err == nil {
			text, err = editState(text, change, "deployment")
		}
		if text == nil || err != nil {
			return err
		}
		changed = true
		return c.replace(ctx, text)
	})
	return changed && err == nil, err
}

// MovedOutput is the stack output that marks a state as moved out of a remote backend. Its value is the new
// backend's URL.
const MovedOutput = "weir:moved"

func (c cloud) Leave(ctx context.Context, to string) error {
	_, err := c.Edit(ctx, func(latest state.Object) bool {
		return state.SetOutput(latest, MovedOutput, to)
	})
	return err
}

func (c cloud) Remove(ctx context.Context) error {
	if _, err := os.Stat(c.StateFile()); err == nil {
		ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
		defer cancel()
		if err := c.runCLI(ctx, "stack", "rm", "--force", "--yes", "--preserve-config"); err != nil {
			return err
		}
	}
	return c.removeFiles()
}

func (c cloud) Stacks(ctx context.Context) (names []string, err error) {
	text, err := c.CLI.Output(ctx, "stack", "ls", "--json")
	var listErr []struct{ Name string }
	if err == nil {
		err = json.Unmarshal([]byte(text), &listErr)
	}
	for _, one := range listErr {
		names = append(names, one.Name[strings.LastIndexByte(one.Name, '/')+1:])
	}
	return names, err
}

// probeLock returns the CLI's error if another run holds the stack's lock. It probes by renaming the stack to
// its current name, which takes the lock before it is rejected.
func (c cloud) probeLock(ctx context.Context) error {
	err := c.runCLI(ctx, "stack", "rename", c.Name)
	if _, refused := cli.Locks(err); refused {
		return err
	}
	return nil
}

func (c cloud) Wait(ctx context.Context) error {
	return c.WhenFree(ctx, func() error { return c.probeLock(ctx) })
}

func (c cloud) Lock(ctx context.Context) (release func(), err error) { return func() {}, c.Wait(ctx) }

func (c cloud) Busy() bool {
	known, err := state.Read(c.StateFile())
	if err != nil || len(known.Pending) == 0 {
		return false
	}
	c.Notify("another run is in progress or was interrupted, so these results may change")
	return true
}

func (c cloud) Holder(ctx context.Context) (*LockedError, error) {
	locks, refused := cli.Locks(c.probeLock(ctx))
	switch held := c.firstLive(locks); {
	case held != nil:
		return held.asError(c.Name, held.PID, ""), nil
	case refused:
		return &LockedError{Stack: c.Name, Holder: "an unidentified run (it has exited, or Pulumi Cloud does not report it)"}, nil
	}
	return nil, nil
}

func (c cloud) Unlock(ctx context.Context) error { return c.runCLI(ctx, "cancel", "--yes") }
