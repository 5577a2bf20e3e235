package zookeeper

import (
	"fmt"
	"slices"
	"strings"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/zookeeper"
)

// Discover implements [component.Server].
func (Component) Discover(r *survey.Survey) (complete func()) {
	var names, lists []string
	var all []config.ZooKeeper
	unbound := false
	myids := map[string]int{} // keyed by address
	for _, name := range r.MachinesWith(zookeeper.Component) {
		s, id, err := zookeeper.Read(r.Remains[name].Texts)
		if err != nil {
			r.Add(name, "%v", err)
			continue
		}
		if s.BindsAddress() && s.ListensEverywhere(r.Remains[name].Texts) {
			unbound = true
		}
		var list []string
		for _, m := range s.Members {
			list = append(list, m.Address)
			myids[m.Address] = m.ID
			if m.ID == id {
				r.Addresses[name] = m.Address
			}
		}
		var z config.ZooKeeper
		carry.Copy(&z, s)
		z.User, z.ConfigDir, z.DataDir = survey.LayoutOverrides(s.Layout, zookeeper.Component)
		names, all, lists = append(names, name), append(all, z), append(lists, strings.Join(list, " "))
	}
	if len(all) == 0 {
		return nil
	}
	if unbound { // as an earlier release wrote it, with or without zookeeper.adopt
		r.Note("ZooKeeper listens on all interfaces, so `ops up` restarts its members in turn to limit them to their " +
			"machines' addresses; if it has other clients that need those interfaces, add zookeeper.adopt: true")
	}
	var defaults config.ZooKeeper
	carry.Copy(&defaults, zookeeper.Spec{}.WithDefaults())
	z := survey.OmitDefaults(survey.Consensus(r, "zookeeper", names, all), defaults)
	r.WithoutSecrets("zookeeper.config", z.Config)
	members := r.List("the list of ZooKeeper members", names, lists)
	r.Members = append(r.Members, members)
	for address, id := range myids {
		if id != 0 {
			r.Roles[address] = append(r.Roles[address], fmt.Sprintf("ZooKeeper member %d", id))
		}
	}
	r.Found.Config.ZooKeeper = &z
	return func() { recoverIDs(&r.Found.Config, members, myids) }
}

// recoverIDs recovers the members' IDs from myids, which is keyed by address. It omits them if they match the
// default numbering.
func recoverIDs(c *config.Config, members []string, myids map[string]int) {
	of := map[string]int{}
	for _, m := range c.Machines {
		if id := myids[m.Address]; id != 0 && slices.Contains(members, m.Address) {
			of[m.Name] = id
		}
	}
	c.ZooKeeper.Members = survey.Unnumbered(c.Machines, of, 1)
}

// Recover does nothing, because Discover recovers the whole section.
func (Component) Recover(*survey.Survey) {}
