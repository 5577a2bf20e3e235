package recorder

import (
	"context"
	"slices"
	"strings"
	"sync"

	"weir/provision/machine"
	"weir/provision/machine/journal"
	"weir/provision/remote"
	"weir/provision/workstation/runlog"
)

// unjournaled collects the steps of one request that went through the API of Kafka or Connect. Steps on a machine are
// recorded by machine.Apply. Methods on a nil pointer do nothing.
type unjournaled struct {
	mu     sync.Mutex
	hosts  []remote.Host
	events []machine.Event
	masker runlog.Masker
}

func (u *unjournaled) update(change func()) {
	if u != nil {
		u.mu.Lock()
		defer u.mu.Unlock()
		change()
	}
}

// OnHosts adds machines of the resource's cluster, in whose journals its steps are recorded.
func (a Recorder) OnHosts(hosts ...remote.Host) {
	a.steps.update(func() {
		for _, h := range hosts {
			if !slices.ContainsFunc(a.steps.hosts, func(known remote.Host) bool { return known.Name == h.Name }) {
				a.steps.hosts = append(a.steps.hosts, h)
			}
		}
	})
}

// withJournal returns a context in which a request's changes are recorded in the machines' journals.
func (r *Runs) withJournal(ctx context.Context, a Recorder) context.Context {
	return journal.With(ctx, journal.Writer{
		Author: func() journal.Author {
			process := runlog.Begin{}.WithCurrentProcess()
			return journal.Author{User: process.Who, Host: process.On, Commit: r.Commit(), Stack: a.stack, Run: a.log.ID()}
		},
		Warn: func(text string) { Warn(ctx, text) },
	})
}

// journalSteps records the collected steps of a completed request.
func (r *Runs) journalSteps(ctx context.Context, u *unjournaled) {
	var hosts []remote.Host
	actions := map[string][]string{} // by machine; "" is the whole cluster
	u.update(func() {
		hosts = slices.Clone(u.hosts)
		for _, ev := range u.events {
			actions[ev.Machine] = append(actions[ev.Machine], u.masker.Text(ev.Step.String()))
		}
	})
	slices.SortFunc(hosts, func(a, b remote.Host) int { return strings.Compare(a.Name, b.Name) })
	for _, h := range hosts {
		journal.Record(ctx, r.Machines.On(h), actions[h.Name]...)
	}
	if len(hosts) > 0 && len(actions[""]) > 0 {
		b, _ := r.batches.LoadOrStore(hosts[0].Name+" "+hosts[0].Address, new(batch))
		b.(*batch).record(ctx, r.Machines, hosts, actions[""])
	}
}

// batch combines the concurrent requests for one cluster, so that creating many topics takes few SSH sessions.
type batch struct {
	mu      sync.Mutex
	pending []string

	writing sync.Mutex
	// failed lists the machines to skip, so that a run waits for an unreachable one only once.
	failed []string
}

// record returns when the actions have been written, by this call or by a concurrent one.
func (b *batch) record(ctx context.Context, machines remote.Machines, hosts []remote.Host, actions []string) {
	b.mu.Lock()
	b.pending = append(b.pending, actions...)
	b.mu.Unlock()

	b.writing.Lock()
	defer b.writing.Unlock()
	b.mu.Lock()
	actions, b.pending = b.pending, nil
	b.mu.Unlock()
	var runners []remote.Runner
	for _, h := range hosts {
		if !slices.Contains(b.failed, h.Name) {
			runners = append(runners, machines.On(h))
		}
	}
	b.failed = append(b.failed, journal.RecordCluster(ctx, runners, actions...)...)
}
