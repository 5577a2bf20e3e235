package kafka

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
)

// Discover implements [component.Server].
func (Component) Discover(r *survey.Survey) (complete func()) {
	var names, lists []string
	var quorum quorumSurvey
	var all []config.Kafka
	var controllers config.Kafka                                       // settings of the dedicated controllers
	brokerIDs, controllerIDs := map[string]int32{}, map[string]int32{} // keyed by machine name
	releases := map[string]bool{}
	var overrides []kafka.Override
	var anonymous bool
	for _, name := range r.MachinesWith(kafka.Component) {
		m := r.Remains[name]
		if s, controllerOnly, ok := kafka.ReadController(m.Texts); ok {
			controllers = config.Kafka{ControllerDataDir: s.ControllerDataDir, ControllerHeap: s.ControllerHeap, ControllerConfig: s.ControllerConfig}
			r.Addresses[name], controllerIDs[name] = s.Controllers[0].Address, s.Controllers[0].ID
			if controllerOnly {
				continue
			}
		}
		release := path.Base(m.InUse[config.SoftwareRoot+kafka.Component+"/current"])
		version, _, _ := strings.Cut(strings.TrimPrefix(release, kafka.ReleaseName+"-"), "-")
		s, err := kafka.Read(m.Texts, version, cmp.Or(r.Addresses[name], m.Address))
		if err != nil {
			r.Add(name, "%v", err)
			continue
		}
		var list []string
		k := config.Kafka{Port: s.BaseListener().Port}
		carry.Copy(&k, s)
		recoverListeners(&k, s)
		anonymous = anonymous || s.AdmitsAnonymous()
		for _, o := range s.Overrides {
			o.Machines = []string{name}
			overrides = append(overrides, o)
		}
		k.Plugins = recoverPlugins(r, name, s.Layout.ConfigDir)
		k.Secrets = slices.Sorted(maps.Keys(s.Secrets))
		if r.Found.Secrets == nil {
			r.Found.Secrets = s.Secrets
		}
		for _, b := range s.Brokers {
			list = append(list, b.Address)
			if b.ID >= 0 {
				k.Bind = b.Bind
				r.Addresses[name], brokerIDs[name], r.Racks[name] = b.Address, b.ID, b.Rack
			}
		}
		k.User, k.ConfigDir, k.DataDir = survey.LayoutOverrides(s.Layout, kafka.Component)
		if len(s.Layout.MoreDataDirs) > 0 {
			k.DataDir, k.DataDirs = "", s.Layout.DataDirs()
		}
		quorum.add(name, s, m.Texts)
		names, all, lists = append(names, name), append(all, k), append(lists, strings.Join(list, " "))
		releases[release] = true
	}
	if len(all) == 0 {
		return nil
	}
	k := survey.OmitDefaults(survey.Consensus(r, "kafka", names, all), config.Kafka{Version: kafka.DefaultVersion, Mode: string(kafka.ZooKeeper), Port: defaultPort})
	if k.TLS != nil {
		tls := survey.OmitDefaults(*k.TLS, config.TLS{Port: kafka.DefaultTLSPort, BrokersPort: kafka.DefaultBrokersPort})
		k.TLS = &tls
	}
	if k.Security != nil {
		security := survey.OmitDefaults(*k.Security, config.Security{Port: kafka.DefaultPasswordsPort})
		k.Security = &security
	}
	k.AllowAnonymous = anonymous && !k.Plain
	r.WithoutSecrets("kafka.config", k.Config)
	k.Overrides = recoveredOverrides(overrides)
	brokers := r.List("the list of brokers", names, lists)
	r.AddMembers("broker", brokers)
	voters := quorum.discover(r, brokers, len(controllerIDs) > 0)
	k.ControllerDataDir, k.ControllerHeap = controllers.ControllerDataDir, controllers.ControllerHeap
	maps.DeleteFunc(controllers.ControllerConfig, func(key, value string) bool { return k.Config[key] == value })
	if len(controllers.ControllerConfig) > 0 {
		k.ControllerConfig = controllers.ControllerConfig
	}
	r.Found.Config.Kafka = &k
	if len(k.Plugins) > 0 {
		notePlugins(r, k.Plugins)
	} else {
		noteRelease(r, releases, cmp.Or(k.Version, kafka.DefaultVersion))
	}
	return func() {
		recoverIDs(r, brokers, brokerIDs, controllerIDs)
		recoverVoters(r, voters, brokers, brokerIDs)
	}
}

// recoverIDs recovers the node IDs, and omits the brokers' IDs if they match the default numbering. brokers
// lists the addresses of all brokers, including lost ones.
func recoverIDs(r *survey.Survey, brokers []string, brokerIDs, controllerIDs map[string]int32) {
	c := &r.Found.Config
	c.Kafka.Brokers, c.Kafka.Controllers = survey.Unnumbered(c.Machines, brokerIDs, 0), controllerIDs
	for i, m := range c.Machines {
		if _, reachable := r.Remains[m.Name]; !reachable && slices.Contains(brokers, m.Address) {
			r.Found.Lost = append(r.Found.Lost, m.Name)
			rackOfLost(r, &c.Machines[i])
		}
	}
}

// Recover does nothing, because Discover recovers the whole section.
func (Component) Recover(*survey.Survey) {}

// noteRelease adds a note if ops up would replace the installed software. A custom archive cannot be recovered,
// because the machines do not record where it came from.
func noteRelease(r *survey.Survey, inUse map[string]bool, version string) {
	lock, err := kafka.Release(version)
	if err != nil {
		r.Note("weir has no built-in lock file for Kafka %s; unless the project has %s, `ops up` resolves it again, "+
			"and restarts the servers if the files differ", version, kafka.VersionOrDefault(version).Coordinates().File())
		return
	}
	digest, err := lock.Digest()
	for _, name := range slices.Sorted(maps.Keys(inUse)) {
		if err == nil && name != path.Base(machine.Release{Name: kafka.ReleaseName, Version: version, Digest: digest}.Dir()) {
			r.Note("the servers run %s, which differs from the release pinned by this version of weir, so `ops up` would "+
				"replace it in a rolling restart; if it was installed from an Apache archive, set kafka.release first", name)
		}
	}
}

// rackOfLost gives a lost machine a placeholder rack if the other brokers have racks, because racks are all or
// nothing.
func rackOfLost(r *survey.Survey, m *config.Machine) {
	if slices.ContainsFunc(slices.Collect(maps.Values(r.Racks)), func(rack string) bool { return rack != "" }) {
		m.Rack = "unknown"
		r.Note("the rack of lost machine %s cannot be recovered; replace the placeholder %q in the stack file", m.Name, m.Rack)
	}
}

// AssignLostBrokerIDs assigns IDs to lost brokers, using the replica IDs that belong to no known broker. If several brokers
// were lost, the assignment among them is arbitrary, because their data is gone anyway.
func AssignLostBrokerIDs(r *survey.Recovered, view cluster.View) {
	if len(r.Lost) == 0 {
		return
	}
	c := &r.Config
	ids := maps.Clone(c.Kafka.Brokers)
	taken := slices.Collect(maps.Values(ids))
	var free []int32
	for _, p := range view.Partitions {
		for _, id := range p.Replicas {
			if !slices.Contains(taken, id) && !slices.Contains(free, id) {
				free = append(free, id)
			}
		}
	}
	slices.Sort(free)
	for id := int32(0); len(free) < len(r.Lost); id++ { // a broker that had no replicas can take any free ID
		if !slices.Contains(taken, id) && !slices.Contains(free, id) {
			free = append(free, id)
		}
	}
	for i, name := range r.Lost {
		ids[name] = free[i]
		r.Notes = append(r.Notes, fmt.Sprintf("lost machine %s was broker %d; declare a replacement with replaces: %[1]s before you run `ops up`", name, free[i]))
	}
	c.Kafka.Brokers = survey.Unnumbered(c.Machines, ids, 0)
}
