package status

import (
	"context"
	"fmt"
	"io"
	"slices"

	"weir/ops/internal/opsconn"
	"weir/ops/internal/ui/table"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure"
	"weir/provision/remote/parallel"
)

// Added holds the machines that an unfinished update has added, and a session for the cluster that declares them.
// The zero value has no machines.
type Added struct {
	Session  *opsconn.Session
	Machines []inventory.Machine
}

// Probe returns the status of the machines.
func (a Added) Probe(ctx context.Context) []Machine {
	return parallel.Map(a.Machines, func(m inventory.Machine) Machine { return Probe(ctx, a.Session, m, nil) })
}

// Close closes the session.
func (a Added) Close() error {
	if a.Session == nil {
		return nil
	}
	return a.Session.Close()
}

// listRestores returns the topics with an unfinished restore, or nothing if the query fails.
func listRestores(ctx context.Context, s *opsconn.Session, k *Kafka, topics []Topic) (names []string) {
	if k == nil {
		return nil
	}
	for _, t := range topics {
		names = append(names, t.Name)
	}
	names, _ = k.Restoring(ctx, s, names)
	return names
}

// listRebuilds returns the unfinished rebuilds, or nothing if the query fails.
func listRebuilds(ctx context.Context, s *opsconn.Session, k *Kafka, topics []Topic) (found procedure.Rebuilds) {
	if k == nil {
		return found
	}
	var names []string
	for _, t := range topics {
		names = append(names, t.Name)
	}
	if i := slices.IndexFunc(k.Brokers, func(b Broker) bool { return b.Answers }); i >= 0 {
		found, _ = s.Rebuilds(ctx, k.Brokers[i].Address, names)
	}
	return found
}

// Restoring returns which of the topics have an unfinished restore, according to a broker that has responded.
func (k Kafka) Restoring(ctx context.Context, s *opsconn.Session, topics []string) ([]string, error) {
	i := slices.IndexFunc(k.Brokers, func(b Broker) bool { return b.Answers })
	if i < 0 {
		return nil, k.Err()
	}
	return s.Restoring(ctx, k.Brokers[i].Address, topics)
}

// AddFacts adds the quorum, the reassignments, the restores and the rebuilds to f.
func (s Status) AddFacts(f *procedure.Facts) {
	f.Restoring, f.Rebuilds = s.restoring, s.rebuilds
	if s.Kafka != nil {
		f.Quorum, f.Demoting = s.Kafka.Quorum().Quorum, map[int32][]string{}
		for _, d := range s.Kafka.InMaintenance() {
			f.Demoting[d.Broker] = d.Pending
		}
	}
	for _, r := range s.Reassignments {
		f.Reassignments = append(f.Reassignments, adminapi.Reassignment{Topic: r.Topic, Partition: r.Partition})
	}
}

// AddUnfinished records the unfinished procedures and the machines that they have added. Those machines never count
// as missing, because their services may not be installed yet.
func (s *Status) AddUnfinished(o procedure.Observation, added []Machine) {
	s.Unfinished, s.Machines = o.Unfinished, append(s.Machines, added...)
	if s.Kafka == nil {
		return
	}
	for i, voter := range s.Kafka.UndeclaredVoters {
		if machine, _, found := o.Node(voter.ID); found {
			s.Kafka.UndeclaredVoters[i].Machine = machine
		}
	}
}

// writeUnfinished describes each unfinished procedure.
func writeUnfinished(w io.Writer, s Status) {
	for _, u := range s.Unfinished {
		fmt.Fprintln(w)
		if u.Kind == procedure.CARotation && s.CARotation != nil {
			fmt.Fprintf(w, "CA rotation: %s\n", s.CARotation)
		}
		for _, line := range u.Lines() {
			fmt.Fprintln(w, table.Printable(line))
		}
	}
}
