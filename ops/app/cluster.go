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

	"weir/ops/connect"
	"weir/ops/drive"
	"weir/ops/exit"
	"weir/provision/inventory"
	"weir/provision/timeout"
)

// Cluster returns the cluster by the inventory file, or by the state of the stack.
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
	if config, err := a.readUnpinned(p); err == nil {
		s = WithHostKeys(s, config)
	}
	cluster, err := s.Cluster(ctx)
	if errors.Is(err, drive.ErrUnfinished) { // nothing else says what the first up has begun
		cluster, err = a.declared(ctx, p, s)
	}
	if err != nil {
		return cluster, err
	}
	if cluster.Kafka != nil {
		cluster.Kafka.ClusterID = p.ClusterID(a.Stack)
	}
	return cluster, a.Unlock(cluster.Machines)
}

// declared returns the cluster by the stack file, with the secrets for logins.
func (a *App) declared(ctx context.Context, p drive.Project, s *drive.Stack) (inventory.Cluster, error) {
	config, err := a.ReadConfig(p)
	if err == nil {
		config, err = WithSecrets(ctx, s, config)
	}
	if err != nil {
		return inventory.Cluster{}, err
	}
	a.Console.Note(fmt.Sprintf("stack %s %v: using what its file declares", a.Stack, drive.ErrUnfinished))
	return config.Inventory(p.Root), nil
}

// ReadInventory reads a file that ops inventory printed. Paths in it are relative to the file.
// Unknown fields are refused: they may be a typing error in an address or a key.
func ReadInventory(file string) (inventory.Cluster, error) {
	var c inventory.Cluster
	f, err := os.Open(file)
	if errors.Is(err, fs.ErrNotExist) {
		return c, fmt.Errorf("there is no file %s; write one where the stack is known: bin/ops inventory > %[1]s", file)
	}
	if err != nil {
		return c, err
	}
	defer f.Close() //nolint:errcheck // it was only read
	d := json.NewDecoder(f)
	d.DisallowUnknownFields()
	err = d.Decode(&c)
	var noJSON *json.SyntaxError
	switch {
	case errors.As(err, &noJSON):
		return c, fmt.Errorf("%s is not JSON: expected what bin/ops inventory prints; a stack's config is named by --stack (%w)", file, err)
	case err != nil:
		return c, fmt.Errorf("%s is not an inventory as bin/ops inventory prints it: %w", file, err)
	}
	c.Complete()
	dir, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return c, err
	}
	c.Rebase(dir)
	return c, nil
}

// completionTimeout limits the wait for a completion: typing the name takes no longer.
const completionTimeout = 3 * time.Second

// Complete asks the cluster for words that complete an argument. It prints nothing, and an error
// completes nothing.
func (a *App) Complete(ctx context.Context, query func(context.Context, *connect.Session) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	ctx, cancel := timeout.Limit(ctx, completionTimeout)
	defer cancel()
	a.Console.Interactive, a.Console.Err = false, io.Discard // nothing is asked, nothing is said
	words, _ := timeout.Bounded(ctx, func() ([]string, error) {
		cluster, err := a.Cluster(ctx)
		if err != nil {
			return nil, err
		}
		s, err := connect.Open(ctx, cluster, a.Connection())
		if err != nil {
			return nil, err
		}
		defer s.Close()
		return query(ctx, s)
	})
	return words, cobra.ShellCompDirectiveNoFileComp
}

// CompleteMachine completes the names of the declared machines, without a connection.
func (a *App) CompleteMachine(c *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
	return a.Complete(c.Context(), func(_ context.Context, s *connect.Session) (names []string, _ error) {
		for _, m := range s.Cluster.Machines {
			names = append(names, m.Name)
		}
		return names, nil
	})
}
