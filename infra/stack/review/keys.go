package review

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/schema"
	"weir/provision/kafka/configdef"
)

// compareKeys returns the differences under weir:cluster.
func compareKeys(before, after config.Config, machines machineChanges) []Difference {
	w := walker{rows: catalog.Changes(), defaults: schema.Defaults(), machines: machines, root: after.Root}
	w.guardsExpiry = after.RequiresConfirmation()
	if after.Kafka != nil {
		w.kafka = configdef.Of(after.Kafka.Version)
		w.replicas = min(safeReplicas, len(after.Kafka.Brokers))
	}
	w.section(position{}, reflect.ValueOf(before), reflect.ValueOf(after))
	for i, d := range w.found {
		if d.Unknown {
			w.found[i] = withUnknownRisks(d)
		}
	}
	return w.found
}

// walker compares two configs key by key.
type walker struct {
	rows     config.Changes
	defaults map[string]string
	machines machineChanges
	kafka    configdef.Release
	root     string
	found    []Difference
	// replicas is the lowest replication factor of a harmless new topic.
	replicas int
	// guardsExpiry is true if an update refuses even a written expiry.
	guardsExpiry bool
}

// position identifies a value in a config.
type position struct {
	// path is the value's path, and row is its key in the table of changes.
	path, row string
	// entry is the name of the innermost list entry that holds the value.
	entry string
	// access is true if the key or one above it has the risk config.Access.
	access bool
}

func (at position) child(key string) position {
	at.path = config.JoinPath(at.path, key)
	return at
}

// coveredByACLs lists the keys whose changes compareACLs reports more precisely.
var coveredByACLs = []string{"User.read", "User.write", "User.groups", "User.streams", "User.acls"}

func (w *walker) section(parent position, was, now reflect.Value) {
	for _, f := range config.Fields(was.Type()) {
		key := f.Tag.Get("yaml")
		at := parent.child(key)
		at.row = was.Type().Name() + "." + key
		at.access = at.access || w.rows[at.row].Risks&config.Access != 0
		if !slices.Contains(coveredByACLs, at.row) {
			w.value(at, was.FieldByIndex(f.Index), now.FieldByIndex(f.Index))
		}
	}
}

func (w *walker) value(at position, was, now reflect.Value) {
	if reflect.DeepEqual(was.Interface(), now.Interface()) {
		return
	}
	switch t := was.Type(); {
	case t.Kind() == reflect.Struct:
		w.section(at, was, now)
	case t.Kind() == reflect.Pointer && t.Elem().Kind() == reflect.Struct:
		w.entry(at, was.Elem(), now.Elem())
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Struct:
		w.list(at, was, now)
	case t == reflect.TypeFor[config.Settings]():
		w.settings(at, was.Interface().(config.Settings), now.Interface().(config.Settings))
	case t.Kind() == reflect.Map:
		for _, key := range unionOfKeys(entries(was), entries(now)) {
			w.entry(at.child(key), was.MapIndex(reflect.ValueOf(key)), now.MapIndex(reflect.ValueOf(key)))
		}
	default:
		w.scalar(at, was, now)
	}
}

// entry compares a section, or an entry of a list or map. The zero Value represents a missing one.
func (w *walker) entry(at position, was, now reflect.Value) {
	switch {
	case !was.IsValid():
		w.addition(at, now)
	case !now.IsValid():
		w.removal(at, was)
	default:
		w.value(at, was, now)
	}
}

// list compares the entries of two lists by name. Their order is reported unless changing the list is live.
func (w *walker) list(at position, was, now reflect.Value) {
	oldNames, old := named(was)
	newNames, current := named(now)
	kept := func(names []string) []string {
		return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !old[name].IsValid() || !current[name].IsValid() })
	}
	if from, to := kept(oldNames), kept(newNames); w.rows[at.row].How != config.Live && !slices.Equal(from, to) {
		w.reordering(at, from, to, now)
	}
	for _, name := range unionOfKeys(old, current) {
		entry := at
		entry.path, entry.entry = at.path+"["+name+"]", name
		w.entry(entry, old[name], current[name])
	}
}

// named returns the names of a list's entries in order, and the entries by name. An entry without a name is identified
// by its machines, or otherwise by its value.
func named(list reflect.Value) (names []string, byName map[string]reflect.Value) {
	byName = map[string]reflect.Value{}
	for _, item := range list.Seq2() {
		name := plain(cmp.Or(item.FieldByName("Name"), item.FieldByName("Machines"), item))
		for byName[name].IsValid() {
			name += "'"
		}
		names, byName[name] = append(names, name), item
	}
	return names, byName
}

func entries(m reflect.Value) map[string]reflect.Value {
	all := map[string]reflect.Value{}
	for key, value := range m.Seq2() {
		all[key.String()] = value
	}
	return all
}

// unionOfKeys returns the sorted keys that are in either map.
func unionOfKeys[M ~map[string]V, V any](a, b M) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b)))))
}
