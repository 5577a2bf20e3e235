package app

import (
	"context"
	"errors"
	"time"

	"weir/ops/internal/exit"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/remote/timeout"
)

const (
	// ReadTimeout limits a read-only command. It allows for up to three rounds of requests, with a few seconds
	// per broker.
	ReadTimeout = 20 * time.Second
	// ChangeTimeout limits a command that makes a single change. The controller may take 20 s to create a topic
	// with many partitions, and all replicas must then be created.
	ChangeTimeout = 90 * time.Second
)

// Connection returns the options for connecting to the cluster.
func (a *App) Connection() opsconn.Options {
	o := opsconn.Options{Network: a.Network, Via: a.Via, Container: a.containerState()}
	if a.Inventory == "" { // an inventory file contains no user passwords
		o.Logins = a.logins
	}
	return o
}

// logins reads the users' passwords from the stack's state.
func (a *App) logins(ctx context.Context) (map[string]adminapi.Login, error) {
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	s, err := a.Engine(p)
	if err != nil {
		return nil, err
	}
	known, err := s.Logins(ctx)
	logins := map[string]adminapi.Login{}
	for name, l := range known {
		logins[name] = adminapi.Login{User: name, Password: l.Password, Mechanism: l.Mechanism}
	}
	return logins, err
}

// WithSession opens a session and calls do with a context that times out after limit. The timeout restarts
// after each prompt.
func (a *App) WithSession(ctx context.Context, limit time.Duration, do func(context.Context, *opsconn.Session) error) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.RequireFeature(opsconn.AdminFeatures); err != nil {
		return err
	}
	bounded, cancel := a.withTimeout(ctx, limit)
	defer cancel()
	return do(bounded, s)
}

// withTimeout returns a context that is canceled after limit. The timer stops while the user is being prompted,
// and restarts from zero afterwards.
func (a *App) withTimeout(ctx context.Context, limit time.Duration) (bounded context.Context, cancel func()) {
	late := timeout.NoResponse(ctx, limit)
	late.What = "timed out after"
	bounded, end := context.WithCancelCause(ctx)
	timer := time.AfterFunc(late.After, func() { end(late) })
	a.pauseTimeout = func() (resume func()) {
		timer.Stop()
		return func() { timer.Reset(late.After) }
	}
	return bounded, func() {
		timer.Stop()
		a.pauseTimeout = nil
		end(nil)
	}
}

// prompt prompts the user with the command's timeout suspended.
func prompt[T any](a *App, question string, put func(question string) (T, error)) (T, error) {
	if a.pauseTimeout != nil {
		defer a.pauseTimeout()()
	}
	return put(question)
}

// Session connects to the cluster. It fails if the brokers' cluster ID differs from the recorded one. The
// caller must close the session.
func (a *App) Session(ctx context.Context) (*opsconn.Session, error) {
	s, err := a.UnverifiedSession(ctx)
	if err != nil || s.IsClient() { // a client has no recorded ID
		return s, err
	}
	if err := a.Guard(ctx, s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// PendingSession is like Session, but also reaches the machines that only the stack file has, because an unfinished
// change may have started servers on them. It returns the cluster that the stack file declares, which is empty if
// that file is not in use or cannot be read.
func (a *App) PendingSession(ctx context.Context) (*opsconn.Session, inventory.Cluster, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, inventory.Cluster{}, err
	}
	declared, err := a.pending(ctx)
	if err != nil {
		a.Console.Warn("ignoring the stack file: " + err.Error())
	}
	known := len(cluster.Machines)
	for _, m := range declared.Machines {
		if _, err := cluster.Machine(m.Name); err != nil {
			cluster.Machines = append(cluster.Machines, m)
		}
	}
	if err := a.Unlock(cluster.Machines[known:]); err != nil {
		return nil, declared, err
	}
	s, err := opsconn.Open(ctx, cluster, a.Connection())
	if err != nil {
		return nil, declared, exit.Usage(err)
	}
	if err := a.Guard(ctx, s); err != nil {
		return nil, declared, errors.Join(err, s.Close())
	}
	return s, declared, nil
}

// pending returns the cluster that the stack file declares, or an empty one for an inventory file or a Cluster resource.
func (a *App) pending(ctx context.Context) (inventory.Cluster, error) {
	if a.Inventory != "" || a.SelectsClusterResource() {
		return inventory.Cluster{}, nil
	}
	p, err := a.Project()
	if err != nil {
		return inventory.Cluster{}, err
	}
	s, err := a.Engine(p)
	if err != nil {
		return inventory.Cluster{}, err
	}
	return a.declared(ctx, p, s)
}

// UnverifiedSession is like Session, but does not check the cluster ID. It is for commands that must work while the
// brokers are down.
func (a *App) UnverifiedSession(ctx context.Context) (*opsconn.Session, error) {
	if a.IsClient() {
		return a.clientSession(ctx)
	}
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	s, err := opsconn.Open(ctx, cluster, a.Connection())
	if err != nil {
		return nil, exit.Usage(err)
	}
	return s, nil
}
