package machines

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi/internals"

	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/problem"
)

// declareInstances declares the resource that tracks the machines of a Cluster resource, and waits for it. It then
// adds each machine's instance id and pinned host key to the inventory, from which all connections are derived.
// The stack file has no such resource, because its machines exist before the run.
func declareInstances(d *declare.Declaration) error {
	if d.Parent == nil {
		return nil
	}
	hosts, err := instanceInputs(d)
	if err != nil || len(hosts) == 0 {
		return err
	}
	instances, err := weir.NewInstances(d.Context, d.Name("instances"), &weir.InstancesArgs{Hosts: hosts}, d.Options("")...)
	if err != nil {
		return err
	}
	result, err := internals.UnsafeAwaitOutput(d.Context.Context(), instances.Identities)
	if err != nil {
		return err
	}
	identities, known := result.Value.(map[string]weir.InstanceIdentity)
	if !known || !result.Known {
		return hint.Wrap(errors.New("the cluster's machines are not ready"), "fix any error above; a new or renamed cluster needs an update without --target and --exclude")
	}
	for i, m := range d.Cluster.Machines {
		if is, tracked := identities[m.Name]; tracked {
			d.Cluster.Machines[i].Host.InstanceID = is.Id
			if is.HostKey != nil && m.Host.HostKey == "" {
				d.Cluster.Machines[i].Host.HostKey = *is.HostKey
			}
		}
	}
	d.Instances = instances
	return nil
}

// instanceInputs returns the inputs for all machines but containers, which weir creates itself.
func instanceInputs(d *declare.Declaration) (hosts weir.InstanceArray, err error) {
	var problems problem.List
	data := dataServices(d.Cluster)
	for i, m := range d.Cluster.Machines {
		if m.Host.Container {
			continue
		}
		if h := m.Host; h.HostKey == "" && h.KnownHosts == "" && !h.InsecureIgnoreHostKey && !d.Parent.TrustOnFirstUse {
			problems.Add(fmt.Sprintf("machines[%d].hostKey", i), "is required to verify the machine's identity; alternatively, set ssh.knownHosts, or ssh.trustOnFirstUse to pin the key that the new machine presents")
		}
		hosts = append(hosts, weir.InstanceArgs{
			Machine: pulumi.String(m.Name), Address: pulumi.String(m.Address), Connection: d.Connection(m.Name),
			InstanceId: declare.OptionalString(d.Parent.InstanceIDs[m.Name]), Replaces: declare.OptionalString(d.Replaces(m.Name)),
			Data: declare.OptionalStrings(data[m.Name]), TrustOnFirstUse: declare.OptionalBool(d.Parent.TrustOnFirstUse && m.Host.HostKey == ""),
		})
	}
	return hosts, problems.Err()
}

// dataServices returns the names of the services that keep the cluster's data, by machine. Services that share a
// directory on a machine list it only once, so a service counts if it lists one on any machine.
func dataServices(c inventory.Cluster) map[string][]string {
	var stateful []string
	for _, m := range c.Machines {
		for _, s := range catalog.Services(c, m.Name) {
			if len(s.DataDirs) > 0 {
				stateful = append(stateful, s.Name)
			}
		}
	}
	all := map[string][]string{}
	for _, m := range c.Machines {
		for _, s := range catalog.Services(c, m.Name) {
			if !s.Job && slices.Contains(stateful, s.Name) {
				all[m.Name] = append(all[m.Name], s.Name)
			}
		}
	}
	return all
}
