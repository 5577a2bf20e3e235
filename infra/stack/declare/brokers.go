package declare

import (
	"cmp"
	"net"
	"slices"
	"strconv"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/config"
	"weir/infra/weir"
	"weir/provision/job"
)

// DeleteData reports whether the brokers' data may be deleted. It also applies to the ensemble, which only
// stores the brokers' metadata.
func (d *Declaration) DeleteData() bool { return d.Config.Kafka != nil && d.Config.Kafka.DeleteData }

// Release returns the input that selects the release of the brokers and ZooKeeper.
func (d *Declaration) Release() weir.ReleasePtrInput {
	k := d.Config.Kafka
	if k == nil {
		return nil
	}
	r := weir.ReleaseArgs{Version: OptionalString(k.Version)}
	if k.Release != nil {
		r.Archive, r.Sha256 = OptionalString(k.Release.Archive), OptionalString(k.Release.SHA256)
	}
	return r
}

// BrokerRefs returns the input with which a resource reaches the brokers.
func (d *Declaration) BrokerRefs() weir.BrokerRefArray { return d.refsOf(d.brokerMachines()) }

// topicBootstrapBrokers is the number of brokers that a topic's inputs list, unless its replication factor is higher.
// Clients discover the others. With all of them, the state and every run would grow with topics times brokers.
const topicBootstrapBrokers = 5

// TopicBrokerRefs is like BrokerRefs for a topic. It lists only a few brokers of a large cluster.
func (d *Declaration) TopicBrokerRefs(replicationFactor int) weir.BrokerRefArray {
	return d.refsOf(bootstrapMachines(d.brokerMachines(), max(topicBootstrapBrokers, replicationFactor)))
}

// KeepImpliedFactor returns the input keepReplicationFactor for a topic that weir adds to the declared ones. Its
// replication factor follows the number of brokers, and a Cluster resource that an earlier version
// of weir has grown still has the old one.
func (d *Declaration) KeepImpliedFactor() pulumi.BoolPtrInput { return OptionalBool(d.Parent != nil) }

// bootstrapMachines returns at most limit of the machines, in their order, from as many racks as possible. It prefers
// machines that are not containers, because deleting their data needs a confirmation.
func bootstrapMachines(all []config.Machine, limit int) []config.Machine {
	var candidates []config.Machine
	for _, containers := range []bool{false, true} {
		for _, m := range all {
			if m.Container == containers {
				candidates = append(candidates, m)
			}
		}
	}
	rank, inRack := map[string]int{}, map[string]int{}
	for _, m := range candidates {
		rank[m.Name] = inRack[m.Rack]
		inRack[m.Rack]++
	}
	slices.SortStableFunc(candidates, func(a, b config.Machine) int { return cmp.Compare(rank[a.Name], rank[b.Name]) })
	chosen := candidates[:min(limit, len(candidates))]
	return slices.DeleteFunc(slices.Clone(all), func(m config.Machine) bool {
		return !slices.ContainsFunc(chosen, func(c config.Machine) bool { return c.Name == m.Name })
	})
}

func (d *Declaration) brokerMachines() []config.Machine {
	return slices.DeleteFunc(slices.Clone(d.Config.Machines), func(m config.Machine) bool {
		_, isBroker := d.Cluster.Kafka.Brokers[m.Name]
		return !isBroker
	})
}

func (d *Declaration) refsOf(machines []config.Machine) (refs weir.BrokerRefArray) {
	for _, m := range machines {
		refs = append(refs, weir.BrokerRefArgs{
			Machine: pulumi.String(m.Name), Connection: d.Connection(m.Name),
			Address: pulumi.String(net.JoinHostPort(m.Address, strconv.Itoa(d.Cluster.Kafka.Port))), Properties: OptionalString(d.Cluster.Kafka.LoginFrom()),
		})
	}
	return refs
}

// Login returns a job's credentials, or nil if the cluster is unauthenticated.
func (d *Declaration) Login(j config.Job) weir.JobLoginPtrInput {
	if d.Cluster.Kafka.Login != "" { // prefer the credentials of the broker on the job's machine
		refs := d.BrokerRefs()
		if i := slices.IndexFunc(refs, func(b weir.BrokerRefInput) bool { return b.(weir.BrokerRefArgs).Machine == pulumi.String(j.Machine) }); i > 0 {
			refs[0], refs[i] = refs[i], refs[0]
		}
		return weir.JobLoginArgs{Authority: weir.CertificateArgs{Certificate: pulumi.String(""), PrivateKey: pulumi.String("")}, User: pulumi.String(""), Brokers: refs}
	}
	if !d.Cluster.Kafka.Closed() {
		return nil
	}
	return weir.JobLoginArgs{Authority: d.Brokers.Authority.Elem(), User: pulumi.String(job.User(j.Name))}
}
