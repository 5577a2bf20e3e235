package kafka

import (
	"maps"
	"slices"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
)

// IsEmpty reports whether the override replaces nothing.
func (o Override) IsEmpty() bool {
	return o.Heap == "" && o.JVMOptions == "" && len(o.DataDirs) == 0 && len(o.Config) == 0
}

// GroupOverrides combines equal overrides into one that lists all of their machines, and drops empty ones. No
// machine may be listed twice.
func GroupOverrides(each []Override) (groups []Override) {
	for _, o := range each {
		i := slices.IndexFunc(groups, func(g Override) bool {
			return g.Heap == o.Heap && g.JVMOptions == o.JVMOptions && slices.Equal(g.DataDirs, o.DataDirs) && maps.Equal(g.Config, o.Config)
		})
		if i >= 0 {
			groups[i].Machines = slices.Concat(groups[i].Machines, o.Machines)
		} else if !o.IsEmpty() {
			groups = append(groups, o)
		}
	}
	return groups
}

// LogDirs returns the log directories of the broker on a machine.
func (s Spec) LogDirs(machine string) []string {
	return s.WithDefaults().BrokerNode(Broker{Machine: machine}).Layout.DataDirs()
}

// The keys of the file that [Spec.overriddenFiles] returns. A setting that only the override has is listed under
// addedPrefix.
const (
	heapRecord       = "heap"
	jvmOptionsRecord = "jvmOptions"
	dataDirsRecord   = "dataDirs"
	replacedPrefix   = "config."
	addedPrefix      = "added."
)

const overriddenFile = "kafka-overridden.properties"

// overriddenFiles returns the file that records the cluster-wide values which a machine's overrides replace, or nil
// if it has no overrides. Without it, [Read] could not tell an override from an interrupted change.
func (s Spec) overriddenFiles(name string) []machine.File {
	o, shared := overrideFor(s.Overrides, name), s.shared()
	if o.IsEmpty() {
		return nil
	}
	var rows []properties.Setting
	record := func(overridden bool, key, value string) {
		if overridden {
			rows = append(rows, properties.Setting{Key: key, Value: value})
		}
	}
	record(o.Heap != "", heapRecord, systemd.JVMHeap(shared.Heap))
	record(o.JVMOptions != "", jvmOptionsRecord, shared.JVMOptions)
	record(len(o.DataDirs) > 0, dataDirsRecord, strings.Join(shared.Layout.DataDirs(), ","))
	for _, key := range slices.Sorted(maps.Keys(o.Config)) {
		value, replaced := shared.Config[key]
		record(replaced, replacedPrefix+key, value)
		record(!replaced, addedPrefix+key, "")
	}
	const title = fileHeader + "\nThe cluster-wide values that kafka.overrides replaces on this machine. Kafka does not read this file."
	return []machine.File{s.Layout.ConfigFile(overriddenFile, properties.File{{Title: title, Settings: rows}}.String())}
}

// readOverride takes a spec with one machine's effective settings, and moves the overridden values into
// Overrides. The override lists no machines.
func (s *Spec) readOverride(texts map[string]string) {
	recorded, _ := properties.Parse(texts[s.Layout.ConfigDir+"/"+overriddenFile]) // an unparsable file is treated as empty
	var o Override
	for key, shared := range recorded {
		switch key {
		case heapRecord:
			o.Heap, s.Heap = s.Heap, shared
		case jvmOptionsRecord:
			o.JVMOptions, s.JVMOptions = s.JVMOptions, shared
		case dataDirsRecord:
			o.DataDirs, s.Layout = s.Layout.DataDirs(), s.Layout.On(strings.Split(shared, ",")...)
		}
		name, replaced := strings.CutPrefix(key, replacedPrefix)
		if !replaced {
			name = strings.TrimPrefix(key, addedPrefix)
		}
		if value, set := s.Config[name]; set && name != key {
			if o.Config == nil {
				o.Config = map[string]string{}
			}
			o.Config[name] = value
			delete(s.Config, name)
		}
		if replaced {
			s.Config[name] = shared
		}
	}
	if !o.IsEmpty() {
		s.Overrides = []Override{o}
	}
}
