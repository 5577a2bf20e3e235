package declare

import (
	"net"
	"slices"
	"strconv"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/internal/config"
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
func (d *Declaration) BrokerRefs() weir.BrokerRefArray {
	var refs weir.BrokerRefArray
	for _, m := range d.Cluster.Machines {
		if _, ok := d.Cluster.Kafka.Brokers[m.Name]; ok {
			refs = append(refs, weir.BrokerRefArgs{
				Machine: pulumi.String(m.Name), Connection: d.Connection(m.Name),
				Address: pulumi.String(net.JoinHostPort(m.Address, strconv.Itoa(d.Cluster.Kafka.Port))), Properties: OptionalString(d.Cluster.Kafka.LoginFrom()),
			})
		}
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
