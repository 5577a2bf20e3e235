package verify

import (
	"context"
	"fmt"
	"slices"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// leftoversSettle allows for a broker that has not seen a topic's creation, or the removal of a setting, yet.
const leftoversSettle = 2 * time.Second

// checkLeftovers fails if a running broker applies the setting of a deleted topic, and warns if it would after a restart. Unlike
// a comparison of all settings on all brokers, the metadata log also reveals a setting that every broker has regained.
func checkLeftovers(ctx context.Context, c *checker, r *recorder, k *status.Kafka) {
	if k == nil {
		return
	}
	r.setActivity("reading the brokers' metadata logs")
	var all []cluster.Leftover
	r.fail(c.settle(ctx, leftoversSettle, func(time.Time) []report.Finding {
		var err error
		if all, err = c.queryLeftovers(ctx, *k); err != nil {
			return []report.Finding{c.uncheckedCluster("for the settings of deleted topics", err)}
		}
		return evalLeftovers(c, all)
	})...)
	var latent []string
	for _, l := range all {
		if len(l.Brokers) == 0 {
			latent = append(latent, l.Key+" to topic "+machine.Printable(l.Topic))
		}
	}
	if len(latent) == 0 {
		return
	}
	risk := "a broker that restarts without weir may apply a deleted topic's " + phrase.List(latent)
	if demoted := k.InMaintenance(); len(demoted) > 0 { // a pass tells the operator that the machine may be switched off
		r.fail(report.Finding{
			Machine: k.Machine(demoted[0].Broker), Found: risk, Expected: "no such setting during a maintenance", Next: hint.DirectRepair, Cause: true, Persistent: true, Tolerated: true,
		})
	} else {
		r.warn(risk + "; to prevent that, run " + hint.DirectRepair)
	}
}

func (c *checker) queryLeftovers(ctx context.Context, k status.Kafka) ([]cluster.Leftover, error) {
	admin, err := c.KafkaAdmin(kafka.VersionOrDefault(c.cluster.Kafka.Version))
	if err != nil {
		return nil, err
	}
	defer admin.Close()
	declared, responding := c.BrokerAddresses(), map[int32]string{}
	all := admin.Machines().Sources()
	machines := all[:0]
	for _, m := range all {
		name := m.On.Machine()
		if m.Required = slices.ContainsFunc(k.Brokers, func(b status.Broker) bool { return b.Machine == name && b.Answers }); m.Required {
			id := c.cluster.Kafka.Brokers[name] // the check reports the other brokers already
			responding[id], machines = declared[id], append(machines, m)
		}
	}
	found, _, err := admin.FindLeftovers(ctx, machines)
	if err != nil {
		return nil, err
	}
	return admin.InspectLeftovers(ctx, responding, found)
}

func evalLeftovers(c *checker, all []cluster.Leftover) (f []report.Finding) {
	for _, l := range all {
		if len(l.Brokers) == 0 {
			continue
		}
		machines := machinesOf(c.cluster, l.Brokers)
		f = append(f, report.Finding{
			Topic: l.Topic, Machine: machines, Cause: true, Persistent: true, Next: hint.DirectRepair,
			Found:    fmt.Sprintf("topic %s has %s=%s from a deleted topic on %s", machine.Printable(l.Topic), l.Key, status.Sanitize(l.Value), machines),
			Expected: fmt.Sprintf("the broker default, %s, on every broker", status.Sanitize(l.Inherited)),

			NamesMachine: true,
		})
	}
	return f
}
