package app

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote/timeout"
)

// GuardTimeout limits the request for the cluster ID. It is short because the command itself reports
// unreachable brokers.
const GuardTimeout = 3 * time.Second

// Guard compares the cluster ID with the recorded one, and records it if none is stored yet. It succeeds if no broker
// responds, so that a stopped cluster can be inspected and repaired. The session then compares the IDs before it uses a
// broker.
func (a *App) Guard(ctx context.Context, s *opsconn.Session) error {
	ctx, cancel := timeout.Limit(ctx, GuardTimeout)
	defer cancel()
	found, err := s.VerifyClusterID(ctx)
	var wrong *opsconn.WrongClusterError
	switch {
	case errors.As(err, &wrong):
		return fmt.Errorf("%w; no changes were made; %s", err, a.wrongClusterHint())
	case err != nil:
		s.RequireClusterID(a.wrongClusterHint())
		return nil
	case found == "" || s.Cluster.Kafka.ClusterID != "" || a.Inventory != "":
		return nil
	}
	p, err := a.Project()
	if err != nil {
		return err
	}
	return p.KeepClusterID(a.Stack, found)
}

// wrongClusterHint returns advice for a cluster ID mismatch.
func (a *App) wrongClusterHint() string {
	if a.Inventory != "" {
		return "if the cluster was recreated, export a new inventory with `ops stack inventory`"
	}
	return "if the cluster was recreated intentionally, record its new id with `ops up --stack " + a.Stack + "`"
}

// KeepClusterID records the cluster ID after ops up, which may have created a new cluster.
func (a *App) KeepClusterID(ctx context.Context, cluster inventory.Cluster) error {
	if cluster.Kafka == nil {
		return nil
	}
	s, err := opsconn.Open(ctx, cluster, a.Connection())
	if err != nil {
		return err
	}
	defer s.Close()
	ctx, cancel := timeout.Limit(ctx, GuardTimeout)
	defer cancel()
	found, err := s.VerifyClusterID(ctx)
	p, projectErr := a.Project()
	if err != nil || projectErr != nil || found == "" {
		return nil // the verification step reports any problem
	}
	switch was := p.ClusterID(a.Stack); was {
	case found:
		return nil
	case "":
	default:
		a.Console.Note(fmt.Sprintf("the cluster id changed from %[2]s to %[1]s, so this is a different cluster", found, was))
	}
	return p.KeepClusterID(a.Stack, found)
}

// GuardUpdate is the Guard of an update, which may record the ID of a cluster that was recreated on the machines. It
// fails only if the brokers that this host reaches are not those on the machines, as when a laptop is on another
// network with the same private addresses.
func (a *App) GuardUpdate(ctx context.Context) error {
	cluster, err := a.knownCluster(ctx)
	p, projectErr := a.Project()
	if err != nil || projectErr != nil || cluster.Kafka == nil { // there is no cluster yet
		return nil
	}
	cluster.Kafka.ClusterID = p.ClusterID(a.Stack)
	if cluster.Kafka.ClusterID == "" {
		return nil
	}
	s, err := opsconn.Open(ctx, cluster, a.Connection())
	if err != nil {
		return nil // the update reports an invalid cluster
	}
	defer s.Close()
	limited, cancel := timeout.Limit(ctx, GuardTimeout)
	defer cancel()
	found, err := s.VerifyClusterID(limited)
	if _, wrong := errors.AsType[*opsconn.WrongClusterError](err); !wrong || s.MayRunOnMachines(ctx, found) {
		return nil
	}
	return hint.Wrap(fmt.Errorf("%w; no changes were made", err),
		"those brokers do not run on the stack's machines; disconnect this host from the network that has their addresses")
}
