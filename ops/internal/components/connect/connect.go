// Package connect adds Kafka Connect to the ops commands that cover all components. Package connectcmd defines
// ops connector and ops mirror.
package connect

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/IBM/sarama"

	"weir/ops/internal/components/descriptor"
	"weir/ops/internal/opsconn"
	"weir/provision/connect"
	"weir/provision/connect/connector"
	"weir/provision/connect/mirror"
	"weir/provision/connect/rest"
	"weir/provision/fleet"
	"weir/provision/inventory"
)

// Descriptor describes Kafka Connect to the commands.
func Descriptor() descriptor.Component {
	return descriptor.Component{
		Descriptor: connect.Descriptor(),
		Declared:   func(c inventory.Cluster) bool { return c.Connect != nil },
		Check: &descriptor.Check{
			Title: "Connect workers are healthy, and tasks are running and making progress",
			Limit: checkLimit, Layer: descriptor.Processing, Run: check, InStatus: true,
		},
		Restart: &descriptor.Restart{
			Usage: "restart the Kafka Connect workers instead of Kafka",
			Help: `With --connect, the Kafka Connect workers are restarted instead. Each is restarted once the others
are healthy and all tasks are running again.`,
			Groups:  []descriptor.Group{{Services: []string{connect.Component}, Guard: guard}},
			Outcome: "every worker is healthy and every task is assigned",
		},
		Next: next,
	}
}

// Client returns a client for the workers. The session's cluster must have them.
func Client(s *opsconn.Session) *rest.Client {
	return connect.NewClient(s.Cluster, func(machine string) rest.Machine { return s.On(machine) })
}

func guard(s *opsconn.Session) fleet.Restarter { return &connect.Workers{Client: Client(s)} }

func next(ctx context.Context, d descriptor.Deployed) (label, text string) {
	s, err := d.Open(ctx)
	if err != nil {
		return connect.Component, err.Error()
	}
	defer s.Close() // read-only; a close error is harmless
	return connect.Component, Query(ctx, s).counts() + "; list them with `ops connector list" + d.StackOption + "`"
}

// Declarations holds the declared connectors and mirrors, as read from a worker's files.
type Declarations struct {
	connector.Files
	worker rest.Worker
}

// ReadDeclarations reads the files of the first healthy worker.
func ReadDeclarations(ctx context.Context, client *rest.Client, v rest.View) (Declarations, error) {
	for _, w := range client.Workers() {
		if v.Unhealthy[w.Machine] == nil {
			files, err := connector.ReadFiles(ctx, w.On)
			return Declarations{files, w}, err
		}
	}
	return Declarations{}, rest.ErrNoWorker
}

// Mirrors returns the mirrors of all sets.
func (d Declarations) Mirrors() (all []connector.Mirror) {
	for _, set := range slices.Sorted(maps.Keys(d.Records)) {
		all = append(all, d.Records[set].Mirrors...)
	}
	return all
}

// OpenSource connects to the source of one of the mirrors. The caller must close the client.
func (d Declarations) OpenSource(ctx context.Context, m connector.Mirror) (sarama.Client, error) {
	for set, record := range d.Records {
		if slices.Contains(record.Owned, m.TopicsConnector()) {
			return mirror.OpenSource(ctx, m, d.Secrets(set), d.worker.On)
		}
	}
	return nil, fmt.Errorf("mirror %s is not declared", m.Name)
}
