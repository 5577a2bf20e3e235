package app

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"weir/infra/stack/catalog"
	"weir/ops/internal/drive"
	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// Cluster returns the cluster described by the inventory file or, if there is no such file, by the stack's
// state.
func (a *App) Cluster(ctx context.Context) (inventory.Cluster, error) {
	if a.Inventory != "" {
		cluster, err := ReadInventory(a.Inventory)
		if err != nil {
			return cluster, exit.Usage(err)
		}
		return cluster, a.Unlock(cluster.Machines)
	}
	p, err := a.Project()
	if err != nil {
		return inventory.Cluster{}, err
	}
	s, err := a.Engine(p)
	if err != nil {
		return inventory.Cluster{}, err
	}
	if config, err := a.readUnpinned(p); err == nil && a.completing {
		s = WithHostKeys(s, config)
	} else if err == nil {
		if s, err = WithLogins(ctx, s, config); err != nil {
			return inventory.Cluster{}, err
		}
	}
	cluster, err := s.Cluster(ctx)
	if errors.Is(err, drive.ErrUnfinished) && !a.completing { // the first ops up did not finish, so only the stack file describes the cluster
		if cluster, err = a.declared(ctx, p, s); err == nil {
			a.Console.Note(fmt.Sprintf("stack %s %v; using the cluster description from the stack file", a.Stack, drive.ErrUnfinished))
		}
	}
	if err != nil {
		return cluster, err
	}
	if cluster.Kafka != nil {
		cluster.Kafka.ClusterID = p.ClusterID(a.Stack)
	}
	return cluster, a.Unlock(cluster.Machines)
}

// declared returns the cluster described by the stack file, including the decrypted SSH secrets.
func (a *App) declared(ctx context.Context, p drive.Project, s *drive.Stack) (inventory.Cluster, error) {
	config, err := a.ReadConfig(p)
	if err == nil {
		config, err = WithSecrets(ctx, s, config)
	}
	if err != nil {
		return inventory.Cluster{}, err
	}
	return catalog.Inventory(config, p.Root), nil
}

// ReadInventory reads a file written by ops stack inventory. Relative paths are resolved against the file's
// directory. Unknown fields are rejected, because they may be a misspelled address or key field.
func ReadInventory(file string) (inventory.Cluster, error) {
	var c inventory.Cluster
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return c, hint.Wrap(fmt.Errorf("inventory file %s does not exist", file),
			"create it in the stack's project directory with `ops stack inventory > %s`", file)
	}
	if err != nil {
		return c, err
	}
	defer f.Close()
	d := json.NewDecoder(f)
	d.DisallowUnknownFields()
	err = d.Decode(&c)
	var noJSON *json.SyntaxError
	switch {
	case errors.As(err, &noJSON):
		return c, hint.Wrap(fmt.Errorf("inventory file %s is not valid JSON: %w", file, err),
			"--inventory expects the output of `ops stack inventory`; to use a stack file, pass --stack instead")
	case err != nil:
		return c, hint.Wrap(fmt.Errorf("invalid inventory file %s: %w", file, err),
			"--inventory expects the output of `ops stack inventory`")
	}
	c.Complete()
	dir, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return c, err
	}
	c.Rebase(dir)
	return c, nil
}

// completionTimeout limits shell completion. After this long, typing the name would have been faster.
const completionTimeout = 3 * time.Second

// Complete queries the cluster for shell completions. It prints nothing, and returns no completions on error.
func (a *App) Complete(ctx context.Context, query func(context.Context, *opsconn.Session) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := timeout.Limit(ctx, completionTimeout)
	defer cancel()
	a.Console.Interactive, a.Console.Err = false, io.Discard // suppress prompts and messages
	a.completing = true
	words, _ := timeout.Bounded(ctx, func() ([]string, error) {
		s, err := a.UnverifiedSession(ctx)
		if err != nil {
			return nil, err
		}
		defer s.Close()
		return query(ctx, s)
	})
	return words, cobra.ShellCompDirectiveNoFileComp
}

// CompleteMachine completes the names of the declared machines without connecting to them.
func (a *App) CompleteMachine(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.Complete(c.Context(), func(_ context.Context, s *opsconn.Session) (names []string, _ error) {
		for _, m := range s.Cluster.Machines {
			names = append(names, m.Name)
		}
		return names, nil
	})
}
