package temporary

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/containers"
	"weir/ops/internal/tests/reusable"
)

// Reusable describes a reusable cluster.
type Reusable struct {
	Name      string `json:"name"`
	Bootstrap string `json:"bootstrap"`
	Version   string `json:"version"`
	Brokers   int    `json:"brokers"`
	// User is the tests' user, if the cluster requires authentication.
	User string `json:"user,omitempty"`
	// Sources lists the files that its first run has copied.
	Sources []string `json:"sources,omitempty"`
	// Runs is the number of runs that hold the cluster. LastUsed is when one last began or ended.
	Runs     int       `json:"runs"`
	LastUsed time.Time `json:"lastUsed"`
	// Retired is true if the cluster accepts no further runs, and ends with the current ones.
	Retired bool `json:"retired"`
}

func (d declaration) describe() Reusable {
	r := Reusable{Version: d.Kafka.Version, Brokers: d.brokers, User: d.user}
	for _, file := range d.sources {
		path, _ := filepath.Abs(file) // it fails only without a working directory, in which no file can be read
		r.Sources = append(r.Sources, path)
	}
	return r
}

// List returns this user's reusable clusters on the engine, sorted by name. It first removes the expired ones.
func List(ctx context.Context) ([]Reusable, error) {
	all := []Reusable{}
	err := visitReusable(ctx, func(_ reusable.Dir, r Reusable) error {
		all = append(all, r)
		return nil
	})
	slices.SortFunc(all, byName)
	return all, err
}

func byName(a, b Reusable) int { return strings.Compare(a.Name, b.Name) }

// Stop retires the clusters that [List] returns, and removes the unused ones. It waits for a cluster that is
// starting. In the result, Runs is 0 for the removed ones.
func Stop(ctx context.Context) (all []Reusable, err error) {
	err = visitReusable(ctx, func(dir reusable.Dir, r Reusable) error {
		unlock, err := dir.Lock(ctx, nil)
		if err != nil {
			return err
		}
		defer unlock()
		if err := dir.Retire(); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		r.Runs = dir.Runs()
		all = append(all, r)
		return removeIfUnused(ctx, dir)
	})
	slices.SortFunc(all, byName)
	return all, err
}

func visitReusable(ctx context.Context, visit func(reusable.Dir, Reusable) error) error {
	engine, err := containers.DescribeEngine(ctx)
	if err != nil {
		return err
	}
	if err := sweepReusable(ctx, engine.ID); err != nil {
		return err
	}
	dirs, err := reusable.All("")
	for _, dir := range dirs {
		var r record
		if dir.Load(&r) == nil && r.Engine == engine.ID {
			r.Runs, r.LastUsed, r.Retired = dir.Runs(), dir.LastUsed(), dir.IsRetired()
			err = errors.Join(err, visit(dir, r.Reusable))
		}
	}
	return err
}

// sweepReusable removes the remains of expired reusable clusters. It skips a cluster that a run is joining.
func sweepReusable(ctx context.Context, engine string) error {
	dirs, err := reusable.All("")
	for _, dir := range dirs {
		attempt, giveUp := context.WithCancel(ctx)
		if unlock, busy := dir.Lock(attempt, giveUp); busy == nil {
			err = errors.Join(err, removeIfEnded(ctx, dir, engine))
			unlock()
		}
		giveUp()
	}
	return err
}

func removeIfEnded(ctx context.Context, dir reusable.Dir, engine string) error {
	if dir.Runs() > 0 {
		return nil
	}
	var r record
	_ = dir.Load(&r)                                  // a start that was killed early leaves no record
	expired := time.Since(dir.LastUsed()) > IdleLimit // the lease's timer stops while the host sleeps
	if r.Engine != engine && r.Engine != "" {
		if expired {
			return os.RemoveAll(string(dir))
		}
		return nil
	}
	unusable := expired || r.Baseline == nil || dir.IsRetired()
	if unusable || errors.Is(containers.CheckLease(ctx, r.Lease), containers.ErrLeaseEnded) {
		return removeIfUnused(ctx, dir)
	}
	return nil
}

// removeIfUnused removes a cluster on the selected engine, unless a run holds it. The cluster must be retired, or the
// caller must hold its lock.
func removeIfUnused(ctx context.Context, dir reusable.Dir) error {
	if dir.Runs() > 0 {
		return nil
	}
	var r record
	if dir.Load(&r) == nil {
		if err := containers.RemoveLease(ctx, r.Lease); err != nil {
			return err
		}
	}
	return os.RemoveAll(string(dir))
}
