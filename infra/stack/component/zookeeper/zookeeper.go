// Package zookeeper is the component for the zookeeper section of the stack file.
package zookeeper

import (
	"maps"
	"slices"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/release"
	"weir/provision/zookeeper"
)

// Component is the descriptor of the zookeeper section.
type Component struct{}

// Configured reports whether the config has the zookeeper section.
func (Component) Configured(c config.Config) bool { return c.ZooKeeper != nil }

// Roles returns the ensemble's members.
func (Component) Roles(c config.Config) []component.Role {
	members := c.ZooKeeper.Members
	return []component.Role{{Key: "zookeeper.members", Machines: slices.Collect(maps.Keys(members)), IDs: members, Noun: "member"}}
}

// Exclude removes machines from the members.
func (Component) Exclude(c *config.Config, excluded func(string) bool) {
	maps.DeleteFunc(c.ZooKeeper.Members, func(name string, _ int) bool { return excluded(name) })
}

// Settings returns zookeeper.config.
func (Component) Settings(c config.Config) map[string]component.Settings {
	return map[string]component.Settings{"zookeeper.config": {Values: c.ZooKeeper.Config}}
}

// Releases returns nothing, because ZooKeeper runs from Kafka's release.
func (Component) Releases(config.Config) ([]release.Lock, error) { return nil, nil }

// States returns the desired states of the servers.
func (Component) States(c config.Config) ([]component.States, error) {
	states, err := zookeeper.States(c.ZooKeeperSpec())
	return []component.States{states}, err
}

// Describe adds the ensemble to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	spec := c.ZooKeeperSpec().WithDefaults()
	inv.ZooKeeper = &inventory.ZooKeeper{
		Members: c.ZooKeeper.Members, ClientPort: spec.ClientPort,
		Unit: zookeeper.Unit, DataDir: spec.Layout.DataDir, ConfigFile: spec.ConfigFile(),
	}
}

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"ZooKeeper": declareEnsemble}
}

func declareEnsemble(d *declare.Declaration) error {
	s := d.Config.ZooKeeperSpec()
	var members weir.ZooKeeperMemberArray
	for _, m := range s.Members {
		members = append(members, weir.ZooKeeperMemberArgs{
			Machine: pulumi.String(m.Machine), Id: pulumi.Int(m.ID), Address: pulumi.String(m.Address), Connection: d.Connection(m.Machine), Replaces: declare.OptionalString(d.Replaces(m.Machine)),
		})
	}
	args := &weir.ZooKeeperArgs{Cluster: pulumi.String(s.Cluster), Members: members, Release: d.Release(), DeleteData: pulumi.Bool(d.DeleteData())}
	carry.Copy(args, s)
	carry.Copy(args, s.Layout)
	ensemble, err := weir.NewZooKeeper(d.Context, d.Name("zookeeper"), args, d.Options(s.Members[0].Machine, d.Hosts...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, ensemble.URN())
		d.Prerequisites = append(d.Prerequisites, ensemble)
	}
	return err
}
