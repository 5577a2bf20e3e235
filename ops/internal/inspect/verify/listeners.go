package verify

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/peers"
	"weir/provision/kafka/procedure/reconfigure"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

const (
	// listenersLimit allows for waiting on unresponsive brokers (6 s) and then testing the connections.
	listenersLimit = 16 * time.Second
	// connectLimit bounds one connection attempt. A working route connects in milliseconds, and a lost packet
	// is retransmitted after 1 s.
	connectLimit = 3 * time.Second
	// firewallLimit is how long to wait for the first direct connection if all of them have needed a tunnel so far.
	firewallLimit = 150 * time.Millisecond
	// remoteConnectLimit bounds a connectivity test from a machine, including the SSH connection to it.
	remoteConnectLimit = 8 * time.Second
)

// checkListeners passes if brokers advertise the declared addresses, and each can be reached from
// this host and from every broker's machine. No certificate that a listener serves, or that a Raft client
// loaded at startup, is overdue for renewal, and no listener has failed to reload a renewed one.
// Every node can reach every controller. Each address of an external listener that
// this host can reach leads to the right broker, with a valid certificate; the others are listed in a
// warning, unless the listener is bound to another address of the same machine.
// With OAuth, every broker has the identity provider's signing keys.
func checkListeners(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("querying the advertised listeners")
	var wg sync.WaitGroup
	defer wg.Wait()
	total := 0
	wg.Go(func() { total = c.checkConnections(ctx, r) })
	a, err := c.requireMetadata(ctx, time.Time{})
	if err != nil {
		r.fail(noBroker(c.cluster, err))
		return
	}
	r.addMachines(brokerMachines(c.cluster)...)
	wg.Go(func() {
		r.fail(parallel.Map(c.evalAdvertised(*a.kafka), func(f report.Finding) report.Finding { return c.withOverride(ctx, f) })...)
	})
	advertised := map[string]status.Broker{}
	for _, b := range a.kafka.Brokers {
		if b.Registered && b.Advertised == b.Address {
			advertised[b.Advertised] = b
		}
	}
	r.setActivity("waiting for connections to the advertised listeners")
	wg.Go(func() { c.dialFromHere(ctx, advertised, r) })
	wg.Go(func() { c.certificates(ctx, advertised, r) })
	wg.Go(func() { c.raftCertificates(ctx, r) })
	external := 0
	wg.Go(func() { external = c.externalListeners(ctx, r) })
	wg.Go(func() { c.signingKeys(ctx, r) })
	wg.Wait()
	summary := fmt.Sprintf("%s, %s between machines succeeded", phrase.Count(len(advertised), "advertised listener"), phrase.Count(total, "connection"))
	if len(c.cluster.Kafka.ExternalListeners) > 0 {
		summary += fmt.Sprintf(", %d external addresses verified", external)
	}
	r.summarize("%s", summary)
}

func (c *checker) evalAdvertised(k status.Kafka) (f []report.Finding) {
	for _, b := range k.Brokers {
		if b.Registered && b.Advertised != b.Address {
			f = append(f, report.Finding{
				Machine: b.Machine, Found: fmt.Sprintf("broker %d advertises %s", b.ID, b.Advertised), Expected: b.Address, Next: "`ops preview`",
			})
		}
	}
	return f
}

// withOverride adds the cause to the finding of a wrong address, if the broker reports a dynamic setting at its declared address.
func (c *checker) withOverride(ctx context.Context, f report.Finding) report.Finding {
	if !has(c.cluster, kafka.IncrementalConfig) {
		return f
	}
	ctx, cancel := c.bounded(ctx, adminLimit, "no response within")
	defer cancel()
	id := c.cluster.Kafka.Brokers[f.Machine]
	entries, _ := opsconn.WithBroker(ctx, c.Session, f.Machine, func(b *sarama.Broker) ([]*sarama.ConfigEntry, error) {
		return adminapi.SettingsOf(b, adminapi.OneBroker(id), reconfigure.AdvertisedKey)
	})
	if len(entries) == 1 && entries[0].Source == sarama.SourceDynamicBroker {
		f.Found += ", because the dynamic setting " + reconfigure.AdvertisedKey + " overrides server.properties"
		f.Kind, f.Cause = report.HarmfulSetting, true
		f.Next = fmt.Sprintf("`ops config set broker %d --unset %s`", id, reconfigure.AdvertisedKey)
	}
	return f
}

// dialFromHere connects to each listener without SSH. If none is reachable, this host is outside the cluster's
// network, which is not a failure.
func (c *checker) dialFromHere(ctx context.Context, advertised map[string]status.Broker, r *recorder) {
	addresses := slices.Sorted(maps.Keys(advertised))
	failed := c.dialAllDirect(ctx, addresses)
	if len(failed) > 0 && !slices.Contains(failed, nil) {
		r.note("no listener is reachable without SSH; this host appears to be outside the cluster's network")
		return
	}
	for i, err := range failed {
		if err != nil {
			b := advertised[addresses[i]]
			r.fail(report.Finding{
				Machine: b.Machine, Found: fmt.Sprintf("broker %d at %s is unreachable from this host although other brokers are reachable: %v", b.ID, addresses[i], err),
				Expected: "a successful connection", Next: peers.FirewallHint(b.Machine),
			})
		}
	}
}

// dialAllDirect returns the result of a direct connection to each address. A firewall that drops them all is the
// normal case for a workstation, so it does not wait for retransmissions unless some address is reachable.
func (c *checker) dialAllDirect(ctx context.Context, addresses []string) []error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var reached atomic.Bool
	giveUp := time.AfterFunc(c.scaled(firewallLimit), func() {
		direct := slices.ContainsFunc(addresses, func(address string) bool { return !c.Tunneled(address) })
		if !direct && !reached.Load() {
			cancel()
		}
	})
	defer giveUp.Stop()
	return parallel.Map(addresses, func(address string) error {
		err := c.dialDirect(ctx, address)
		if err == nil {
			reached.Store(true)
		}
		return err
	})
}
