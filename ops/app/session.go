package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/ops/connect"
	"weir/ops/exit"
	"weir/provision/broker"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/timeout"
)

const (
	// LookTimeout bounds a command that only looks: each broker is asked for a few seconds, in
	// up to three rounds.
	ReadTimeout = 20 * time.Second
	// ChangeTimeout bounds a command that makes one change: the controller may need 20 s for a
	// topic of many partitions, and all replicas must exist after that.
	ChangeTimeout = 90 * time.Second
)

// Connection returns the options of connections to the cluster.
func (a *App) Connection() connect.Options {
	o := connect.Options{Via: a.Via, Container: a.containerState()}
	if a.Inventory == "" { // which has no passwords of users
		o.Logins = a.logins
	}
	return o
}

// logins reads the passwords of users from the stack's state.
func (a *App) logins(ctx context.Context) (map[string]broker.Login, error) {
	p, err := a.Project()
	if err != nil {
		return nil, err
	}
	s, err := a.Engine(p)
	if err != nil {
		return nil, err
	}
	known, err := s.Logins(ctx)
	logins := map[string]broker.Login{}
	for name, l := range known {
		logins[name] = broker.Login{User: name, Password: l.Password, Mechanism: l.Mechanism}
	}
	return logins, err
}

// AdminFeatures are the features of Kafka that commands for topics, groups and settings need.
const AdminFeatures = kafka.ReplicaMoves

// WithSession runs do with a session, for at most limit: before a question to a person, and again after it.
func (a *App) WithSession(ctx context.Context, limit time.Duration, do func(context.Context, *connect.Session) error) error {
	s, err := a.Session(ctx)
	if err != nil {
		return err
	}
	defer s.Close()
	if err := s.RequireFeature(AdminFeatures); err != nil {
		return err
	}
	bounded, cancel := a.withTimeout(ctx, limit)
	defer cancel()
	return do(bounded, s)
}

// limit ends ctx when a limit is over. The time in which a person is asked does not count, and the limit begins
// anew with the answer.
func (a *App) withTimeout(ctx context.Context, limit time.Duration) (bounded context.Context, cancel func()) {
	late := timeout.Late(ctx, limit)
	late.What = "not done after"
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

// ask puts a question, which no limit ends.
func prompt[T any](a *App, question string, put func(question string) (T, error)) (T, error) {
	if a.pauseTimeout != nil {
		defer a.pauseTimeout()()
	}
	return put(question)
}

// GuardTimeout limits the question for the cluster's id: where no broker answers, the command
// itself says so.
const GuardTimeout = 3 * time.Second

// Session connects to the cluster. It fails where brokers belong to another cluster than the known
// one. Close it.
func (a *App) Session(ctx context.Context) (*connect.Session, error) {
	s, err := a.Unguarded(ctx)
	if err != nil {
		return nil, err
	}
	if err := a.Guard(ctx, s); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Unguarded is like Session, but does not check the cluster's id: it is for commands that must
// work without brokers.
func (a *App) Unguarded(ctx context.Context) (*connect.Session, error) {
	cluster, err := a.Cluster(ctx)
	if err != nil {
		return nil, err
	}
	s, err := connect.Open(ctx, cluster, a.Connection())
	if err != nil {
		return nil, exit.Usage(err)
	}
	return s, nil
}

// Guard compares the cluster's id with the known one, and keeps the first one that it learns.
// Without an answer it accepts the cluster.
func (a *App) Guard(ctx context.Context, s *connect.Session) error {
	ctx, cancel := timeout.Limit(ctx, GuardTimeout)
	defer cancel()
	found, err := s.Guard(ctx)
	var wrong *connect.WrongClusterError
	switch {
	case errors.As(err, &wrong):
		return fmt.Errorf("%w; %s", err, a.wrongClusterHint())
	case err != nil || found == "" || s.Cluster.Kafka.ClusterID != "" || a.Inventory != "":
		return nil
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	return p.KeepClusterID(a.Stack, found)
}

// otherCluster says what to do about an unexpected cluster.
func (a *App) wrongClusterHint() string {
	if a.Inventory != "" {
		return "nothing was done; if it was recreated, write a new inventory: bin/ops inventory"
	}
	return "nothing was done; if it was recreated on purpose, bin/ops up --stack " + a.Stack + " records its new id"
}

// KeepClusterID keeps the id of a cluster that up has just changed: up may have created a new
// cluster.
func (a *App) KeepClusterID(ctx context.Context, cluster inventory.Cluster) error {
	if cluster.Kafka == nil {
		return nil
	}
	s, err := connect.Open(ctx, cluster, a.Connection())
	if err != nil {
		return err
	}
	defer s.Close() //nolint:errcheck // it was only asked
	ctx, cancel := timeout.Limit(ctx, GuardTimeout)
	defer cancel()
	found, err := s.Guard(ctx)
	p, projectErr := a.Project()
	if err != nil || projectErr != nil || found == "" {
		return nil // whoever verifies it will say what is wrong
	}
	switch was := p.ClusterID(a.Stack); was {
	case found:
		return nil
	case "":
	default:
		a.Console.Note(fmt.Sprintf("this is another cluster than before: its id is %s, and was %s", found, was))
	}
	return p.KeepClusterID(a.Stack, found)
}
