package adopt

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/provision/kafka"
)

// scriptHeap is the default heap size of Kafka's start script.
const scriptHeap = "1g"

// dedicated discovers the dedicated controllers and their metadata directories.
func (j *evaluator) dedicated(controllers []Server) {
	if len(controllers) == 0 {
		return
	}
	k := &j.found.Kafka
	for i := range controllers {
		c := &controllers[i]
		j.data(c, "log.dirs", cmp.Or(c.settings[metadataKey], c.settings["log.dirs"], c.settings["log.dir"]))
		if len(c.MoreData) > 0 {
			j.add(c.Machine, "the controller has multiple log directories (%s); keep only the one that holds the metadata log, restart the controller and retry", strings.Join(c.DataDirs(), ", "))
		}
		id, cluster := j.identity(*c)
		if cluster != j.found.ClusterID {
			j.add(c.Machine, "the controller belongs to cluster %q, but the brokers belong to cluster %q", cluster, j.found.ClusterID)
		}
		k.Controllers = append(k.Controllers, kafka.Controller{Machine: c.Machine, ID: id, Address: j.controllerAddress(*c, id), Bind: k.Brokers[0].Bind})
	}
	k.ControllerDataDir = j.dataDir("kafka controllers "+metadataKey, controllers)
	k.ControllerHeap, j.controllerJVMOptions = j.jvm("kafka controllers", controllers)
	if k.ControllerHeap == "" {
		k.ControllerHeap = scriptHeap
		j.differs("controllers: the heap size is set to %s instead of being derived from the machine's memory", scriptHeap)
	}
}

// controllerAddress returns the address that other nodes use to reach a controller. weir uses one address per
// machine, so a co-located broker's address takes precedence.
func (j *evaluator) controllerAddress(c Server, id int32) string {
	host := hostOf(kafka.Voters(c.settings[kafka.VotersKey])[strconv.Itoa(int(id))])
	for _, key := range []string{"advertised.listeners", "listeners"} {
		l, ok := parseListener(strings.TrimSpace(c.settings[key]))
		if ok && wildcard(host) {
			host = l.host
		}
		if bind := j.found.Kafka.Brokers[0].Bind; ok && key == "listeners" && !wildcard(l.host) && bind != "" {
			j.differs("%s: the controller will listen on all interfaces, like the brokers, instead of only on %s", c.Machine, l.host)
		}
	}
	if wildcard(host) {
		host = j.machines[c.Machine].Address
	}
	for _, b := range j.found.Kafka.Brokers {
		if b.Machine != c.Machine {
			continue
		}
		if !j.sameMachine(c.Machine, host, b.Address) {
			j.add(c.Machine, "the controller uses the address %s but the broker advertises %s; weir supports one address per machine, so use the same for both, restart the servers and retry", host, b.Address)
		}
		return b.Address
	}
	return host
}

// controllerSettings reports the controller settings that differ from the brokers', because both get the same
// value after adoption. Metadata settings are taken from the controllers.
func (j *evaluator) controllerSettings(controllers []Server, broker Server) {
	if len(controllers) == 0 {
		return
	}
	if j.controllerJVMOptions != "" && j.controllerJVMOptions != j.found.Kafka.JVMOptions {
		j.differs("controllers: the JVM options (%s) are replaced by the brokers' options", j.controllerJVMOptions)
	}
	own, defaults, unread, differing := j.found.Kafka.Config, defaultsOf(j.found.Runs()), j.found.Kafka.Unread(), map[string]string{}
	defer func() {
		if len(differing) > 0 {
			j.found.Kafka.ControllerConfig = differing
		}
	}()
	delete(own, kafka.VotersKey)
	if list := j.agreed("kafka controllers", controllers, kafka.VotersKey, ""); list != "" {
		own[kafka.VotersKey] = list
	}
	keys := slices.Collect(maps.Keys(broker.settings))
	for _, c := range controllers {
		keys = slices.AppendSeq(keys, maps.Keys(c.settings))
	}
	slices.Sort(keys)
	for _, key := range slices.Compact(keys) {
		set := slices.ContainsFunc(controllers, func(c Server) bool { return c.sets(key) })
		switch {
		case kraftManaged(key) || key == metadataKey || key == kafka.VotersKey || slices.Contains(unread, key):
		case j.secured && isAccessSetting(key):
			current := j.agreed("kafka controllers", controllers, key, defaults[key])
			if set && !j.equal("kafka", key, current, broker.value(key, defaults[key])) || !set && j.affectsControllers(key, broker) {
				differing[key] = current
			}
		case set && kafkaUnsupported(key) && !j.effective("kafka controllers", controllers, key, defaults[key]):
		case set && kafkaUnsupported(key):
			j.add("kafka controllers "+key, "this setting is not supported; a cluster that requires it cannot be adopted")
		case set && strings.HasPrefix(key, "metadata."):
			own[key] = j.agreed("kafka controllers", controllers, key, "")
		default:
			for _, c := range controllers {
				current, becomes := cmp.Or(c.settings[key], defaults[key], "not set"), cmp.Or(broker.settings[key], defaults[key], "not set")
				if !j.equal("kafka", key, current, becomes) && (j.secret(key, current) || j.secret(key, becomes)) {
					j.differs("controllers: %s changes to match the brokers", key)
				} else if !j.equal("kafka", key, current, becomes) {
					j.differs("controllers: %[1]s changes to match the brokers (old: %[3]s, new: %[2]s)", key, becomes, current)
				}
			}
		}
	}
}

// affectsControllers reports whether a setting that only the brokers have would change the controllers'
// behavior. Per-listener settings, keystores and passwords have no effect on their own.
func (j *evaluator) affectsControllers(key string, broker Server) bool {
	defaultValue, has := defaultsOf(j.found.Runs())[key]
	has = has || key == "authorizer.class.name" || key == "super.users"
	return has && !j.secret(key, "") && !j.equal("kafka", key, defaultValue, broker.settings[key])
}
