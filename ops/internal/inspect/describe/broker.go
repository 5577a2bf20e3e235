// Package describe builds a one-page description of a broker, controller, topic, consumer group or job,
// together with its related resources.
package describe

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/opsconn"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// Broker describes one broker. Its JSON form is stable: fields are only ever added.
type Broker struct {
	ID      int32  `json:"id"`
	Machine string `json:"machine"`
	// Registered is true if the broker is registered with the cluster. Address is its registered address.
	Registered bool           `json:"registered"`
	Address    string         `json:"address,omitempty"`
	Controller bool           `json:"controller"`
	Service    status.Service `json:"service"`
	Leads      int            `json:"leads"`
	Follows    int            `json:"follows"`
	// Behind lists the partitions for which the broker is a replica but is not in the ISR.
	Behind []string `json:"behind"`
	// Unpreferred lists the partitions for which the broker is the preferred leader but not the current leader.
	Unpreferred []string    `json:"unpreferred"`
	Dirs        []topic.Dir `json:"dirs"`
	Bytes       int64       `json:"bytes"`
	// Settings lists the broker's dynamic configs.
	Settings []config.Setting `json:"settings"`
	// Groups lists the consumer groups that the broker coordinates.
	Groups   []string `json:"groups"`
	Problems []string `json:"problems,omitempty"`
}

// FindBroker resolves a broker ID or machine name to a declared broker.
func FindBroker(s *opsconn.Session, name string) (id int32, machine string, err error) {
	if s.Cluster.Kafka == nil {
		return 0, "", opsconn.ErrNoKafka
	}
	var known []string
	for _, machine := range slices.Sorted(maps.Keys(s.Cluster.Kafka.Brokers)) {
		id := s.Cluster.Kafka.Brokers[machine]
		if name == machine || name == strconv.Itoa(int(id)) {
			return id, machine, nil
		}
		known = append(known, fmt.Sprintf("%d (%s)", id, machine))
	}
	if q := s.Cluster.Kafka.Controllers; q != nil {
		for machine, id := range q.Members {
			if name == machine || name == strconv.Itoa(int(id)) {
				return 0, "", hint.Wrap(fmt.Errorf("%s is not a broker: it is controller %d on %s", name, id, machine),
					"use `ops describe controller %d`", id)
			}
		}
	}
	return 0, "", fmt.Errorf("unknown broker %q (available: %s)", name, strings.Join(known, ", "))
}

// InspectBroker collects a broker's details concurrently. Failed queries are recorded in Problems.
func InspectBroker(ctx context.Context, s *opsconn.Session, id int32, machine string) (Broker, error) {
	view, err := s.View(ctx)
	if err != nil {
		return Broker{}, err
	}
	b := Broker{ID: id, Machine: machine, Controller: view.Controller == id, Behind: []string{}, Unpreferred: []string{},
		Dirs: []topic.Dir{}, Settings: []config.Setting{}, Groups: []string{}}
	b.Address, b.Registered = view.Brokers[id]
	b.Address = s.Cluster.Kafka.ForClients(b.Address)
	b.count(view)
	var machines []status.Machine
	var groups group.List
	var groupsErr error
	var wg sync.WaitGroup
	wg.Go(func() { machines = status.Machines(ctx, s) })
	wg.Go(func() { groups, groupsErr = group.ListAll(ctx, s) })
	if b.Registered {
		b.query(ctx, s)
	} else {
		b.Problems = append(b.Problems, fmt.Sprintf("broker %d is not registered with the cluster", id))
	}
	wg.Wait()
	b.service(machines)
	if groupsErr != nil {
		b.Problems = append(b.Problems, groupsErr.Error())
	}
	for _, g := range groups.Groups {
		if g.Coordinator == id {
			b.Groups = append(b.Groups, g.Name)
		}
	}
	return b, nil
}

func (b *Broker) count(view cluster.View) {
	for _, p := range view.Partitions {
		if !slices.Contains(p.Replicas, b.ID) {
			continue
		}
		if p.Leader == b.ID {
			b.Leads++
		} else {
			b.Follows++
			if p.Replicas[0] == b.ID {
				b.Unpreferred = append(b.Unpreferred, p.String())
			}
		}
		if !slices.Contains(p.ISR, b.ID) {
			b.Behind = append(b.Behind, p.String())
		}
	}
}

// query fetches the broker's log directories and dynamic configs from the broker itself.
func (b *Broker) query(ctx context.Context, s *opsconn.Session) {
	disks, failed := topic.Sizes(ctx, s, map[int32]string{b.ID: b.Address})
	if err := failed[b.ID]; err != nil {
		b.Problems = append(b.Problems, fmt.Sprintf("broker %d did not respond: %v", b.ID, err))
		return
	}
	b.Dirs, b.Bytes = disks[b.ID].Dirs, disks[b.ID].Used()
	all, err := config.Get(ctx, s, config.Subject{Name: strconv.Itoa(int(b.ID)), Broker: b.ID})
	if err != nil {
		b.Problems = append(b.Problems, err.Error())
		return
	}
	for _, one := range config.NonDefault(all) {
		if one.Source != "file" {
			b.Settings = append(b.Settings, one)
		}
	}
}

func (b *Broker) service(machines []status.Machine) {
	for _, m := range machines {
		if m.Name != b.Machine {
			continue
		}
		if !m.Reachable {
			b.Problems = append(b.Problems, fmt.Sprintf("machine %s is unreachable: %s", m.Name, m.Cause()))
		}
		b.Service, _ = m.Service(kafka.Component)
	}
}

// WriteBroker writes b as human-readable text.
func WriteBroker(w io.Writer, b Broker, style table.Style) error {
	t := fields(style)
	role := "serving"
	switch {
	case !b.Registered:
		role = "not registered"
	case b.Controller:
		role = "controller"
	}
	t.Row("broker", fmt.Sprintf("%d on %s: %s", b.ID, b.Machine, role))
	t.Row("address", cmp.Or(b.Address, "-"))
	t.Row("service", service(b.Service))
	t.Row("partitions", fmt.Sprintf("leader for %d, follower for %d, %s", b.Leads, b.Follows, table.Bytes(b.Bytes)))
	t.Row("not in ISR", listed(b.Behind))
	t.Row("preferred but not leader", listed(b.Unpreferred))
	for _, d := range b.Dirs {
		text := fmt.Sprintf("%s: %s free of %s", d.Path, table.Bytes(d.UsableBytes), table.Bytes(d.TotalBytes))
		if d.Error != "" {
			text = d.Path + ": " + d.Error
		}
		t.Row("log directory", text)
	}
	for _, one := range b.Settings {
		t.Row("dynamic config", fmt.Sprintf("%s=%s (%s)", one.Name, one.Value, one.Source))
	}
	t.Row("coordinator for", listed(b.Groups))
	_, err := t.WriteTo(w)
	return err
}

// fields returns an empty table for name-value rows.
func fields(style table.Style) *table.Table { return &table.Table{Style: style} }

// listed joins the first few names and counts the rest.
func listed(names []string) string { return cmp.Or(phrase.JoinTruncated(names, 8), "none") }

func service(s status.Service) string {
	text := fmt.Sprintf("%s %s", s.Unit, s.State())
	if s.Running() {
		text += fmt.Sprintf(" for %s, pid %d, %s", table.Seconds(s.SinceSeconds), s.PID, phrase.Count(s.Restarts, "restart"))
	}
	return text
}
