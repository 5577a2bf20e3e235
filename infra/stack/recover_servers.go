package stack

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"reflect"
	"slices"
	"strings"

	"weir/infra/internal/carry"
	"weir/provision/hdfs"
	"weir/provision/jvm"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/monitoring"
	"weir/provision/properties"
	"weir/provision/spark"
	"weir/provision/systemd"
	"weir/provision/zookeeper"
)

// servers parses the ZooKeeper, Kafka and HDFS config files, and reports machines that they mention but the
// user did not list.
func (r *recovery) servers() {
	r.addresses, r.myids, r.racks = map[string]string{}, map[string]int{}, map[string]string{}
	r.brokerIDs, r.controllerIDs = map[string]int32{}, map[string]int32{}
	for _, m := range r.lost {
		r.addresses[m.Name] = m.Address
	}
	r.ensemble()
	r.kafka()
	r.fileSystem()
	known := slices.Collect(maps.Values(r.addresses))
	all := mergeOrders(r.members, r.brokers, r.controllers)
	for _, address := range all {
		if !slices.Contains(known, address) {
			r.add("", "%s is also part of the cluster (%s) but was not specified; add it with --machine, or with --lost NAME=%s if it is permanently lost", address, r.roles(address), address)
		}
	}
	for _, m := range r.lost {
		if !slices.Contains(all, m.Address) {
			r.add(m.Name, "was passed to --lost, but no server in the cluster refers to %s; use one of the configured addresses (%s), or omit the machine",
				m.Address, strings.Join(all, ", "))
		}
	}
}

func (r *recovery) roles(address string) string {
	var roles []string
	if id := r.myids[address]; id != 0 {
		roles = append(roles, fmt.Sprintf("ZooKeeper member %d", id))
	}
	if slices.Contains(r.brokers, address) {
		roles = append(roles, "broker")
	}
	if slices.Contains(r.controllers, address) {
		roles = append(roles, "controller")
	}
	return strings.Join(roles, ", ")
}

func (r *recovery) ensemble() {
	var names, lists []string
	var all []ZooKeeper
	for _, name := range r.machinesWith(zookeeper.Component) {
		s, id, err := zookeeper.Read(r.remains[name].Texts)
		if err != nil {
			r.add(name, "%v", err)
			continue
		}
		var list []string
		for _, m := range s.Members {
			list = append(list, m.Address)
			r.myids[m.Address] = m.ID
			if m.ID == id {
				r.addresses[name] = m.Address
			}
		}
		var z ZooKeeper
		carry.Over(&z, s)
		z.User, z.ConfigDir, z.DataDir = layoutOverrides(s.Layout, zookeeper.Component)
		names, all, lists = append(names, name), append(all, z), append(lists, strings.Join(list, " "))
	}
	if len(all) == 0 {
		return
	}
	var defaults ZooKeeper
	carry.Over(&defaults, zookeeper.Spec{}.WithDefaults())
	z := omitDefaults(consensus(r, "zookeeper", names, all), defaults)
	r.withoutSecrets("zookeeper.config", z.Config)
	r.members = r.list("the list of ZooKeeper members", names, lists)
	r.found.Config.ZooKeeper = &z
}

func (r *recovery) kafka() {
	var names, lists, quorums []string
	var all []Kafka
	var controllers Kafka // settings of the dedicated controllers
	releases := map[string]bool{}
	for _, name := range r.machinesWith(kafka.Component) {
		m := r.remains[name]
		if s, controllerOnly, ok := kafka.ReadController(m.Texts); ok {
			controllers = Kafka{ControllerDataDir: s.ControllerDataDir, ControllerHeap: s.ControllerHeap, ControllerConfig: s.ControllerConfig}
			r.addresses[name], r.controllerIDs[name] = s.Controllers[0].Address, s.Controllers[0].ID
			if controllerOnly {
				continue
			}
		}
		release := path.Base(m.InUse[softwareRoot+kafka.Component+"/current"])
		version, _, _ := strings.Cut(strings.TrimPrefix(release, kafka.ReleaseName+"-"), "-")
		s, err := kafka.Read(m.Texts, version, cmp.Or(r.addresses[name], m.Address))
		if err != nil {
			r.add(name, "%v", err)
			continue
		}
		var list []string
		k := Kafka{Port: s.Listeners[0].Port}
		carry.Over(&k, s)
		for _, l := range s.Listened() {
			k.Port, k.Listeners = 0, append(k.Listeners, Listener(l))
		}
		k.Secrets = slices.Sorted(maps.Keys(s.Secrets))
		if r.found.Secrets == nil {
			r.found.Secrets = s.Secrets
		}
		if s.TLS != nil {
			k.TLS = &TLS{Port: s.TLS.Port, BrokersPort: s.TLS.BrokersPort}
		}
		if s.Security != nil {
			k.Security = &Security{Port: s.Security.Port}
		}
		for _, b := range s.Brokers {
			list = append(list, b.Address)
			if b.ID >= 0 {
				k.Bind = b.Bind
				r.addresses[name], r.brokerIDs[name], r.racks[name] = b.Address, b.ID, b.Rack
			}
		}
		k.User, k.ConfigDir, k.DataDir = layoutOverrides(s.Layout, kafka.Component)
		if len(s.Layout.MoreDataDirs) > 0 {
			k.DataDir, k.DataDirs = "", s.Layout.DataDirs()
		}
		var quorum []string
		for _, c := range s.Controllers {
			quorum = append(quorum, c.Address)
		}
		names, all, lists, quorums = append(names, name), append(all, k), append(lists, strings.Join(list, " ")), append(quorums, strings.Join(quorum, " "))
		releases[release] = true
	}
	if len(all) == 0 {
		return
	}
	k := omitDefaults(consensus(r, "kafka", names, all), Kafka{Version: kafka.DefaultVersion, Mode: string(kafka.ZooKeeper), Port: defaultKafkaPort})
	if k.TLS != nil {
		tls := omitDefaults(*k.TLS, TLS{Port: kafka.DefaultTLSPort, BrokersPort: kafka.DefaultBrokersPort})
		k.TLS = &tls
	}
	if k.Security != nil {
		security := omitDefaults(*k.Security, Security{Port: kafka.DefaultPasswordsPort})
		k.Security = &security
	}
	r.withoutSecrets("kafka.config", k.Config)
	r.brokers, r.controllers = r.list("the list of brokers", names, lists), r.list("the list of controllers", names, quorums)
	k.ControllerDataDir, k.ControllerHeap = controllers.ControllerDataDir, controllers.ControllerHeap
	maps.DeleteFunc(controllers.ControllerConfig, func(key, value string) bool { return k.Config[key] == value })
	if len(controllers.ControllerConfig) > 0 {
		k.ControllerConfig = controllers.ControllerConfig
	}
	r.found.Config.Kafka = &k
	r.release(releases, cmp.Or(k.Version, kafka.DefaultVersion))
}

// release adds a note if ops up would replace the installed software. A custom archive cannot be recovered,
// because the machines do not record where it came from.
func (r *recovery) release(inUse map[string]bool, version string) {
	lock, err := kafka.Release(version)
	if err != nil {
		return // unreachable: every supported version has a lock file
	}
	digest, err := lock.Digest()
	for _, name := range slices.Sorted(maps.Keys(inUse)) {
		if err == nil && name != path.Base(machine.Release{Name: kafka.ReleaseName, Version: version, Digest: digest}.Dir()) {
			r.note("the servers run %s, which differs from the release pinned by this version of weir, so `ops up` would "+
				"replace it in a rolling restart; if it was installed from an Apache archive, set kafka.release first", name)
		}
	}
}

// machinesWith returns the machines on which the component is installed.
func (r *recovery) machinesWith(component string) []string {
	return slices.DeleteFunc(slices.Clone(r.names), func(name string) bool {
		_, has := r.remains[name].Manifests[component]
		return !has
	})
}

// list returns the address list that the most machines agree on.
func (r *recovery) list(what string, names, lists []string) []string {
	values := make([]any, len(lists))
	for i, l := range lists {
		values[i] = l
	}
	return strings.Fields(r.mostCommon(what, names, values).(string))
}

// layoutOverrides returns the parts of a layout that differ from the component's defaults.
func layoutOverrides(l layout.Layout, component string) (user, configDir, dataDir string) {
	d := layout.Default(component)
	l = omitDefaults(l, d)
	return l.User, l.ConfigDir, l.DataDir
}

// withoutSecrets removes the settings that must not be written to a stack file in plaintext.
func (r *recovery) withoutSecrets(at string, settings Settings) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if line := key + "=" + settings[key]; properties.Masked(line) != line {
			delete(settings, key)
			r.note("%s[%q] is a secret and was omitted from the stack file; unless you add it back, `ops up` will remove it from the machines", at, key)
		}
	}
}

// ids recovers the ZooKeeper and broker IDs, and omits them if they match the default numbering.
func (r *recovery) ids() {
	c := &r.found.Config
	if c.ZooKeeper != nil {
		of := map[string]int{}
		for _, m := range c.Machines {
			if id := r.myids[m.Address]; id != 0 && slices.Contains(r.members, m.Address) {
				of[m.Name] = id
			}
		}
		c.ZooKeeper.Members = unnumbered(c.Machines, of, 1)
	}
	if c.Kafka == nil {
		return
	}
	c.Kafka.Brokers, c.Kafka.Controllers = unnumbered(c.Machines, r.brokerIDs, 0), r.controllerIDs
	for i, m := range c.Machines {
		if _, reachable := r.remains[m.Name]; !reachable && slices.Contains(r.brokers, m.Address) {
			r.found.Lost = append(r.found.Lost, m.Name)
			r.rackOfLost(&c.Machines[i])
		}
	}
}

// rackOfLost gives a lost machine a placeholder rack if the other brokers have racks, because racks are all or
// nothing.
func (r *recovery) rackOfLost(m *Machine) {
	if slices.ContainsFunc(slices.Collect(maps.Values(r.racks)), func(rack string) bool { return rack != "" }) {
		m.Rack = "unknown"
		r.note("the rack of lost machine %s cannot be recovered; replace the placeholder %q in the stack file", m.Name, m.Rack)
	}
}

// fileSystem parses the HDFS config files. Whether its machines need to be listed in the stack file is decided
// later, once the machine order is known.
func (r *recovery) fileSystem() {
	var names []string
	var all []HDFS
	var lists []string
	h := HDFS{}
	for _, name := range r.machinesWith(hdfs.Component) {
		is, err := hdfs.Read(r.remains[name].Texts)
		if err != nil {
			r.add(name, "%v", err)
			continue
		}
		r.addresses[name] = cmp.Or(r.addresses[name], is.Address)
		if is.NameNode {
			h.NameNode, h.NameNodeHeap = name, is.NameNodeHeap
		}
		if is.DataNode {
			h.DataNodes, h.DataNodeHeap = append(h.DataNodes, name), is.DataNodeHeap
		}
		names, all = append(names, name), append(all, HDFS{Replication: is.Replication, DataDirs: is.DataDirs})
		lists = append(lists, strings.Join(is.Clients, " "))
	}
	if len(all) == 0 {
		return
	}
	shared := consensus(r, "hdfs", names, all)
	h.Replication, h.DataDirs = shared.Replication, shared.DataDirs
	r.clients = r.list("the list of allowed HDFS clients", names, lists)
	r.found.Config.HDFS = &h
}

// withoutDefaults clears the hdfs settings that equal their defaults for this list of machines.
func (r *recovery) withoutDefaults() {
	h := r.found.Config.HDFS
	if h == nil {
		return
	}
	var machines []string
	for _, m := range r.found.Config.Machines {
		machines = append(machines, m.Name)
	}
	d := hdfs.Spec{DataNodes: make([]jvm.Node, len(h.DataNodes))}.WithDefaults()
	if h.NameNode == "" {
		r.note("none of these machines runs the HDFS NameNode; add its machine with --machine, or set hdfs.nameNode")
	}
	slices.SortFunc(h.DataNodes, func(a, b string) int { return cmp.Compare(slices.Index(machines, a), slices.Index(machines, b)) })
	*h = omitDefaults(*h, HDFS{NameNode: machines[0], Replication: d.Replication, NameNodeHeap: d.Heap, DataNodeHeap: d.DataNodeHeap})
	if slices.Equal(h.DataNodes, machines) {
		h.DataNodes = nil
	}
	if reflect.DeepEqual(h.DataDirs, []string{layout.Default(hdfs.Component).DataDir}) {
		h.DataDirs = nil
	}
}

// Seat assigns IDs to lost brokers, using the replica IDs that belong to no known broker. If several brokers
// were lost, the assignment among them is arbitrary, because their data is gone anyway.
func (r *Recovered) Seat(view cluster.View) {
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
	c.Kafka.Brokers = unnumbered(c.Machines, ids, 0)
}

func unnumbered[N int | int32](machines []Machine, of map[string]N, first N) map[string]N {
	if maps.Equal(of, numbered(machines, first)) {
		return nil
	}
	return of
}

// monitoring recovers the monitoring section. The exporter is not recovered as a job, because users do not
// declare it.
func (r *recovery) monitoring() {
	names := r.machinesWith(monitoring.Component)
	if len(names) == 0 {
		return
	}
	found := &Monitoring{}
	for _, name := range names {
		s, home, err := monitoring.Read(r.remains[name].Texts)
		if err != nil {
			r.add(name, "%v", err)
		}
		if !home || err != nil {
			continue
		}
		found.Retention, found.Interval, found.Alertmanager, found.Alerts = s.Retention, Duration(s.Interval), s.Alertmanager, s.Alerts
		switch {
		case s.Elsewhere:
			found.Prometheus = noPrometheus
		case r.found.Config.Machines[0].Name != name:
			found.Prometheus = name
		}
	}
	r.found.Config.Monitoring = found
}

// spark recovers the spark section. It lists the workers only if some machines do not run one.
func (r *recovery) spark() {
	var names, workers []string
	var all []Spark
	found := Spark{}
	for _, name := range r.machinesWith(spark.Component) {
		found.CheckpointDir = cmp.Or(found.CheckpointDir, spark.CheckpointDir(r.remains[name].Texts))
		s, master, worker, err := spark.Read(r.remains[name].Texts)
		if err != nil {
			r.add(name, "%v", err)
			continue
		}
		if master {
			found.Master = name
		}
		if worker {
			names, workers, all = append(names, name), append(workers, name), append(all, Spark{Cores: s.Cores, Memory: s.Memory, Config: s.Config})
		}
	}
	if len(all) == 0 {
		return
	}
	if r.found.Config.HDFS != nil && strings.HasPrefix(found.CheckpointDir, "hdfs://") && strings.HasSuffix(found.CheckpointDir, hdfs.SparkDir) {
		found.CheckpointDir = "" // this is the default
	}
	agreed := consensus(r, "spark", names, all)
	found.Cores, found.Memory, found.Config = agreed.Cores, agreed.Memory, agreed.Config
	r.withoutSecrets("spark.config", found.Config)
	machines := r.found.Config.Machines
	if machines[0].Name == found.Master {
		found.Master = ""
	}
	if len(workers) < len(machines) {
		slices.SortFunc(workers, func(a, b string) int { return r.machineIndex(a) - r.machineIndex(b) })
		found.Workers = workers
	}
	r.found.Config.Spark = &found
}

// machineIndex returns the index of the named machine.
func (r *recovery) machineIndex(name string) int {
	return slices.IndexFunc(r.found.Config.Machines, func(m Machine) bool { return m.Name == name })
}

// readSparkJob is like readJob for a Spark job. For a user-supplied application, Jar is set to the installed
// jar's location.
func readSparkJob(name string, unit systemd.Service, texts map[string]string) (Job, int, error) {
	s, err := spark.ReadJob(unit, texts)
	if err != nil {
		return Job{}, 0, err
	}
	j := Job{Name: name, Kind: OnSpark, Cores: s.Cores, Memory: s.Memory, DriverMemory: s.DriverMemory, Config: s.Config}
	defaults := spark.Job{}.WithDefaults()
	if j.Cores == defaults.Cores {
		j.Cores = 0
	}
	for value, byDefault := range map[*string]string{&j.Memory: defaults.Memory, &j.DriverMemory: defaults.DriverMemory} {
		if *value == byDefault {
			*value = ""
		}
	}
	if s.Class != builtinClass {
		j.Jar, j.Class, j.Arguments = spark.JarPlace, s.Class, s.Args
		return j, firstMetricsPort + s.Number, nil
	}
	j.Args = Settings{}
	return j, firstMetricsPort + s.Number, j.readFlags(s.Args)
}

// WithTopics returns a copy of the config with the topics found in the cluster, omitting default values and
// topics implied by a job. found must list all non-internal topics. missing names the job topics that do not
// exist in the cluster.
func (c Config) WithTopics(found []kafka.Topic) (_ Config, missing []string) {
	brokers := len(c.Kafka.Brokers)
	if brokers == 0 {
		brokers = len(c.Machines)
	}
	defaults := int16(min(defaultReplication, brokers))
	c.Topics = nil
	for _, t := range found {
		declared := Topic{Name: t.Name, Partitions: t.Partitions, ReplicationFactor: t.ReplicationFactor, Config: Settings{}}
		for key, value := range t.Config {
			if !strings.HasSuffix(key, ".replication.throttled.replicas") { // temporary config of a reassignment in progress
				declared.Config[key] = value
			}
		}
		if c.implied(declared, found) {
			continue
		}
		if declared.Partitions == 1 {
			declared.Partitions = 0
		}
		if declared.ReplicationFactor == defaults {
			declared.ReplicationFactor = 0
		}
		c.Topics = append(c.Topics, declared)
	}
	for _, j := range c.Jobs {
		if j.Topic != "" && !slices.ContainsFunc(c.Topics, func(t Topic) bool { return t.Name == j.Topic }) {
			c.Topics = append(c.Topics, Topic{Name: j.Topic})
			missing = append(missing, j.Topic)
		}
	}
	slices.SortFunc(c.Topics, func(a, b Topic) int { return cmp.Compare(a.Name, b.Name) })
	return c, missing
}

// implied reports whether t is a calculator's output topic with exactly the settings that weir would generate.
func (c Config) implied(t Topic, found []kafka.Topic) bool {
	for _, j := range c.Jobs {
		i := slices.IndexFunc(found, func(f kafka.Topic) bool { return f.Name == j.Topic })
		if j.Kind == Producer || j.Jar != "" || i < 0 {
			continue
		}
		for _, made := range j.outputs(found[i].ReplicationFactor) {
			if made.Name == t.Name && made.Partitions == t.Partitions && made.ReplicationFactor == t.ReplicationFactor &&
				maps.Equal(made.Config, kafka.AsWritten(made.Config, t.Config)) {
				return true
			}
		}
	}
	return false
}

// WithQuotas returns a copy of the config with the cluster's quotas applied to the users that WithUsers found.
func (c Config) WithQuotas(all []access.Limits) Config {
	c.Users = maps.Clone(c.Users)
	for _, l := range all {
		if u, declared := c.Users[l.User]; declared {
			u.Quotas = l.Quotas
			c.Users[l.User] = u
		}
	}
	return c
}

// WithUsers returns a copy of the config with the users found in a secured cluster's ACLs and passwords. The
// jobs' users are omitted, because they are implied. Use WithQuotas to add quotas.
func (c Config) WithUsers(rules []access.Rule, passwords map[string][]string) Config {
	acls := map[string][]access.ACL{}
	for name := range passwords {
		acls[name] = nil
	}
	for _, r := range rules {
		if name, is := access.ParsePrincipal(r.Principal); is {
			acls[name] = append(acls[name], r.ACL)
		}
	}
	c.Users = nil
	for name, has := range acls {
		if access.ValidateName(name) != nil {
			continue
		}
		if c.Users == nil {
			c.Users = map[string]User{}
		}
		r := access.RightsOf(has)
		u := User{Write: r.Write, Read: r.Read, Groups: r.Groups}
		for _, rules := range r.Rules {
			u.ACLs = append(u.ACLs, ACL(rules))
		}
		c.Users[name] = u
	}
	return c
}
