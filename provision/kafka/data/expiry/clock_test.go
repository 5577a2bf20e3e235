package expiry_test

import (
	"errors"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// adminOf returns a client of a broker whose machine has the right time.
func adminOf(t *testing.T, b *kafkatest.TopicBroker) *cluster.Admin {
	admin := b.Admin(t)
	admin.Machines().All = []remote.Runner{kafkatest.MachineAhead(0)}
	return admin
}

func TestTopicChange_UsesClusterTime(t *testing.T) {
	const oneHour = "retention.ms=3600000"
	type machines = []remote.Runner
	right := kafkatest.MachineAhead(0)
	ahead := kafkatest.MachineAhead(2 * time.Hour)
	behind := kafkatest.MachineAhead(-2 * time.Hour)
	down := remotetest.New("down").On(remotetest.Any(), remotetest.Unreachable(errors.New("no route")))
	garbled := remotetest.New("garbled").On(remotetest.Any(), remotetest.Stdout("clock\tnoon\n"))
	recent, old := []time.Duration{time.Minute}, []time.Duration{90 * time.Minute}
	for name, c := range map[string]struct {
		machines     machines
		ages         []time.Duration
		config, want string
	}{
		"same time":             {machines{right}, recent, oneHour, "0/1"},
		"slow workstation":      {machines{ahead}, recent, oneHour, "1/1 refused"},
		"fast workstation":      {machines{behind}, old, oneHour, "0/1"},
		"a machine is down":     {machines{down, right}, recent, oneHour, "0/1"},
		"no machine":            {nil, recent, oneHour, "1/1 unknown refused"},
		"no valid response":     {machines{down, garbled}, recent, oneHour, "1/1 unknown refused"},
		"no machine, no record": {nil, nil, oneHour, ""},
		"no machine, only size": {nil, recent, "retention.bytes=9000", "0/1"},
	} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.StartTopicBroker(t)
			b.Put("t", kafkatest.Log{Ages: c.ages})
			admin := b.Admin(t)
			admin.Machines().All = c.machines
			all, err := expiry.OfTopic(t.Context(), admin, kafka.Topic{Name: "t"}, parse(c.config), true)
			if err != nil || summary(all) != c.want {
				t.Errorf("got %q (%v), %v; want %q", summary(all), all, err, c.want)
			}
		})
	}
}
