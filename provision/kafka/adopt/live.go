package adopt

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/machine/jvm"
	"weir/provision/machine/layout"
	"weir/provision/machine/process"
	"weir/provision/problem"
	"weir/provision/zookeeper"
)

// Confirm compares the configuration files with the state of the running cluster, because the files may have
// changed since startup. An unhealthy cluster is also a problem, because adoption would stop at the first
// health gate.
func (f Found) Confirm(members []zookeeper.ProbeResult, view cluster.View) problem.List {
	var p problem.List
	if f.Kafka.Mode != kafka.KRaft {
		for _, finding := range zookeeper.Check(members) {
			p.Add("zookeeper", "%s; fix this before adopting the cluster", finding)
		}
	}
	if view.ClusterID != f.ClusterID {
		p.Add("kafka", "the data directories belong to cluster %q, but the brokers report cluster %q; fix this before adopting the cluster", f.ClusterID, view.ClusterID)
	}
	byID := map[int32]string{}
	for i, address := range f.Kafka.Bootstrap() {
		b := f.Kafka.Brokers[i]
		byID[b.ID] = b.Machine
		if actual := view.Brokers[b.ID]; actual != "" && !strings.EqualFold(actual, address) {
			p.Add(b.Machine, "broker %d advertises %s, but its configuration file implies %s; set advertised.listeners, restart the broker and retry", b.ID, actual, address)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(view.Brokers)) {
		if byID[id] == "" {
			p.Add("kafka", "broker %d at %s is part of the cluster but is not running on any of the specified machines; include its machine", id, view.Brokers[id])
		}
	}
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		if view.Brokers[id] == "" {
			p.Add(byID[id], "broker %d is not registered with the cluster; fix this before adopting the cluster", id)
		}
	}
	for _, finding := range append(view.CheckQuorum(f.voters()), view.CheckPartitions()...) {
		p.Add("kafka", "%s; fix this before adopting the cluster", finding)
	}
	return p
}

// voters maps the IDs of the expected voters to their machine names.
func (f Found) voters() map[int32]string {
	all := map[int32]string{}
	for _, c := range f.Kafka.ExpectedVoters() {
		all[c.ID] = c.Machine
	}
	return all
}

// MergeDynamic copies the running brokers' dynamic settings, keyed by broker ID and name, into the spec.
// Otherwise weir would reset them to the declared values.
func (f *Found) MergeDynamic(live map[int32]map[string]string) (p problem.List) {
	spec, declared := f.Kafka.WithDefaults(), kafka.Dynamic(f.Kafka)
	values := map[string][]string{} // the brokers' effective values, by setting
	var each []jvm.Service
	for _, b := range spec.Brokers {
		own := spec.BrokerNode(b).Service
		settings := map[string]string{}
		maps.Copy(settings, own.Config)
		for key, value := range declared[b.ID] {
			if actual, reported := live[b.ID][key]; reported && actual != value {
				value, settings[key] = actual, actual
			}
			if value == "" && slices.Contains(adminapi.ReplicationRates, key) { // the file's rate has no effect, but a declared one would
				delete(settings, key)
			}
			values[key] = append(values[key], value)
		}
		own.Config = settings
		each = append(each, own)
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		if all := slices.Compact(slices.Sorted(slices.Values(values[key]))); len(all) > 1 && kafka.MustBeShared(key) != "" {
			p.Add("kafka "+key, "the dynamic value (%s) is not the same on all brokers; set one cluster-wide value with kafka-configs.sh --entity-default and retry",
				strings.Join(all, ", "))
		}
	}
	if len(p) == 0 {
		declareBrokers(&f.Kafka, each)
	}
	return p
}

// OverrideProblems returns a problem for each dynamic setting of a broker that cannot be merged. A listener's would
// survive adoption and override the file, and the first update would delete any other.
func OverrideProblems(b kafka.Broker, overrides []string) (p problem.List) {
	for _, key := range overrides {
		p.Add(b.Machine, "%s is set dynamically on broker %d and overrides the configuration file; copy the value into the file, "+
			"run kafka-configs.sh --alter --entity-type brokers --entity-name %[2]d --delete-config %[1]s (with --entity-default for a cluster-wide value) and retry",
			key, b.ID)
	}
	return p
}

// Homes returns the servers' installation directories, as derived from their jar paths.
func (f Found) Homes() []string {
	var homes []string
	for _, s := range f.Servers {
		for _, jar := range s.Jars {
			if path.IsAbs(jar) {
				homes = append(homes, path.Dir(path.Dir(jar)))
			}
		}
	}
	slices.Sort(homes)
	return slices.Compact(homes)
}

// unitOf returns the systemd unit that replaces a server process.
func unitOf(p process.Java) string {
	if p.Main != kafka.Main {
		return zookeeper.Unit
	}
	if settings, err := p.Settings(); err == nil && slices.Equal(roles(settings), []string{controllerRole}) {
		return kafka.ControllerUnit
	}
	return kafka.Unit
}

// userOf returns the service user that runs a server after adoption.
func userOf(p process.Java) string {
	if p.Main != kafka.Main {
		return layout.Default(zookeeper.Component).User
	}
	return layout.Default(kafka.Component).User
}

// Steps describes the adoption steps on a machine, one line per server.
func (f Found) Steps(machine string) []string {
	var steps []string
	for _, s := range f.Servers {
		if s.Machine != machine {
			continue
		}
		process := s.Java
		process.Unit, process.Supervisor.Program = "", ""
		end := fmt.Sprintf("stop %s, started by %s", process, s.User)
		if s.Unit != "" {
			end = fmt.Sprintf("stop and disable %s, which also stops %s", s.Unit, strings.Join(append([]string{process.String()}, s.RelatedProcesses...), ", "))
		}
		if s.Supervisor.Program != "" {
			end = fmt.Sprintf("stop %s and prevent %s from restarting it (%s)", process, s.Supervisor.Program, s.Supervisor.File)
		}
		if len(s.Dependents) > 0 {
			end += ", leaving dependent units running (" + strings.Join(s.Dependents, ", ") + ")"
		}
		steps = append(steps, fmt.Sprintf("%s; change the owner of %s from %s to %s; start %s", end, strings.Join(s.DataDirs(), " and "), cmp.Or(s.User, "the current user"), userOf(s.Java), s.ReplacementUnit()))
	}
	return steps
}
