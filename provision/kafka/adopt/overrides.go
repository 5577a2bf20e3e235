package adopt

import (
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine/jvm"
)

// declareBrokers sets the heap size, JVM options, log directories and settings of a spec, so that each of its
// brokers gets the values in the service with the same index. The most common values become the cluster-wide
// ones, and the others become overrides.
func declareBrokers(k *kafka.Spec, each []jvm.Service) {
	k.Heap = commonValue(each, func(s jvm.Service) string { return s.Heap })
	k.JVMOptions = commonValue(each, func(s jvm.Service) string { return s.JVMOptions })
	k.Layout = k.Layout.On(strings.Split(commonValue(each, func(s jvm.Service) string { return strings.Join(s.Layout.DataDirs(), ",") }), ",")...)
	k.Config = map[string]string{}
	for key := range each[0].Config {
		if !slices.ContainsFunc(each, func(s jvm.Service) bool { _, set := s.Config[key]; return !set }) {
			k.Config[key] = mostCommon(each, func(s jvm.Service) string { return s.Config[key] })
		}
	}
	var overrides []kafka.Override
	for i, s := range each {
		overrides = append(overrides, overrideOf(k.Brokers[i].Machine, s, k.Service))
	}
	k.Overrides = kafka.GroupOverrides(overrides)
}

// overrideOf returns the override that turns the shared service into a machine's own.
func overrideOf(machine string, own, shared jvm.Service) kafka.Override {
	o := kafka.Override{Machines: []string{machine}, Config: maps.Clone(own.Config)}
	if own.Heap != shared.Heap {
		o.Heap = own.Heap
	}
	if own.JVMOptions != shared.JVMOptions {
		o.JVMOptions = own.JVMOptions
	}
	if !slices.Equal(own.Layout.DataDirs(), shared.Layout.DataDirs()) {
		o.DataDirs = own.Layout.DataDirs()
	}
	maps.DeleteFunc(o.Config, func(key, value string) bool { common, set := shared.Config[key]; return set && common == value })
	if len(o.Config) == 0 {
		o.Config = nil
	}
	return o
}

// commonValue is like mostCommon, but returns "" if any value is "", because an override cannot unset a value.
func commonValue(each []jvm.Service, value func(jvm.Service) string) string {
	if slices.ContainsFunc(each, func(s jvm.Service) bool { return value(s) == "" }) {
		return ""
	}
	return mostCommon(each, value)
}

// mostCommon returns the value that the most services have. A tie goes to the value that reached that count first.
func mostCommon(each []jvm.Service, value func(jvm.Service) string) (best string) {
	counts := map[string]int{}
	for _, s := range each {
		v := value(s)
		if counts[v]++; counts[v] > counts[best] {
			best = v
		}
	}
	return best
}

// varyingSettings returns the settings whose effective values differ between the brokers, and may differ after
// adoption. skip selects settings that never appear in the stack file.
func (j *evaluator) varyingSettings(brokers []Server, defaults map[string]string, skip func(key string) bool) (keys []string) {
	for _, b := range brokers {
		for key, value := range b.settings {
			differs := func(other Server) bool {
				return !j.equal("kafka", key, b.value(key, defaults[key]), other.value(key, defaults[key]))
			}
			if !skip(key) && kafka.MustBeShared(key) == "" && !j.secret(key, value) && slices.ContainsFunc(brokers, differs) {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// ownSettings returns the values of keys that a broker must declare, because they differ from the defaults of
// weir or Kafka.
func (j *evaluator) ownSettings(b Server, keys []string, written, defaults map[string]string) map[string]string {
	own := map[string]string{}
	for _, key := range keys {
		implied, known := written[key]
		if !known {
			implied = defaults[key]
		}
		if value := b.value(key, defaults[key]); !j.equal("kafka", key, value, implied) {
			own[key] = value
		}
	}
	return own
}

// sharedBroker returns a broker with the cluster-wide value of every setting that differs between the brokers.
func (j *evaluator) sharedBroker(b Server) Server {
	b.settings = maps.Clone(b.settings)
	for _, o := range j.found.Kafka.Overrides {
		for key := range o.Config {
			delete(b.settings, key)
			if value, set := j.found.Kafka.Config[key]; set {
				b.settings[key] = value
			}
		}
	}
	return b
}
