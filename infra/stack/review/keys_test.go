package review

import (
	"cmp"
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/schema"
)

// specialClasses holds the keys whose class does not follow from their rows, in groups of the form "Type: key key".
// Compare has its own rules for them, or they hold keys with further risks.
var specialClasses = map[string][]string{
	"access, data": {
		"Config: machines zookeeper kafka hdfs spark connect backups monitoring jobs", "Connect: connectors mirrors",
	},
	// A new name removes one entry and adds another.
	"data access":       {"Machine: name", "Connector: name", "Mirror: name", "Backup: name", "Job: name"},
	"data":              {"Topic: name"},
	"harmless, refused": {"Topic: partitions"},
	// These sections always exist, so only the keys below them can change.
	"section": {"Config: ssh containers java os topicRules", "Mirror: from"},
}

// classOf returns the class that follows from a key's risks. If a class has two parts, the first applies when the
// value is raised, enabled or added, and the second to the opposite change.
func classOf(risks config.Risk) string {
	has := func(risk config.Risk) bool { return risks&risk != 0 }
	switch {
	case has(config.Access) && has(config.Data):
		return "data access"
	case has(config.Access) && has(config.DataIfReduced):
		return "access, data access"
	case has(config.Access):
		return "access"
	case has(config.Data):
		return "data"
	case has(config.DataIfEnabled):
		return "data, harmless"
	case has(config.DataIfReduced):
		return "harmless, data"
	case has(config.Harmless):
		return "harmless"
	}
	return "unknown"
}

// risksAt returns the risks of the key at a path, including the access risk that it inherits.
func risksAt(rows config.Changes, path []reflect.StructField) (risks config.Risk) {
	section := reflect.TypeFor[config.Config]()
	for _, f := range path {
		risks = risks&config.Access | rows[section.Name()+"."+f.Tag.Get("yaml")].Risks
		section = f.Type
		if k := section.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
			section = section.Elem()
		}
	}
	return risks
}

func TestCompare_ClassifiesEveryKey(t *testing.T) {
	stated := map[string]string{}
	for class, groups := range specialClasses {
		for _, group := range groups {
			section, keys, _ := strings.Cut(group, ": ")
			for key := range strings.FieldsSeq(keys) {
				stated[section+"."+key] = class
			}
		}
	}
	rows := catalog.Changes()
	changed := map[string]bool{}
	eachKey(reflect.TypeFor[config.Config](), nil, func(key string, path []reflect.StructField) {
		changed[key] = true
		got := "section"
		if path[len(path)-1].Type.Kind() != reflect.Struct {
			low, high := withValue(path, false), withValue(path, true)
			got = strings.Join(slices.Compact([]string{classify(low, high), classify(high, low)}), ", ")
		}
		if want := cmp.Or(stated[key], classOf(risksAt(rows, path))); got != want {
			t.Errorf("%s: got the class %q, want %q", key, got, want)
		}
	})
	var root struct {
		Definitions map[string]struct{ Properties map[string]any }
	}
	if err := json.Unmarshal([]byte(schema.JSON), &root); err != nil {
		t.Fatal(err)
	}
	for section, definition := range root.Definitions {
		for key := range definition.Properties {
			if delete(stated, section+"."+key); !changed[section+"."+key] && section != "Secret" && section != "IncludedFile" {
				t.Errorf("the schema's key %s.%s was not changed", section, key)
			}
		}
	}
	if len(stated) > 0 {
		t.Errorf("specialClasses has keys that the schema does not: %v", stated)
	}
}

// eachKey visits the keys of a section and of those below it, with the fields that lead to them.
func eachKey(section reflect.Type, parents []reflect.StructField, visit func(key string, path []reflect.StructField)) {
	for _, f := range config.Fields(section) {
		path, below := append(slices.Clone(parents), f), f.Type
		visit(section.Name()+"."+f.Tag.Get("yaml"), path)
		if k := below.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
			below = below.Elem()
		}
		if below.Kind() == reflect.Struct && below != section { // a jump host can have a jump host
			eachKey(below, path, visit)
		}
	}
}

// withValue returns a secured cluster in which the key at a path has the lower or the higher of two values.
func withValue(path []reflect.StructField, high bool) config.Config {
	var c config.Config
	if path[0].Name == "Users" {
		c.Kafka = &config.Kafka{Security: &config.Security{}, TLS: &config.TLS{}}
	}
	set(reflect.ValueOf(&c).Elem(), path, high)
	return c
}

func set(v reflect.Value, path []reflect.StructField, high bool) {
	n := map[bool]int{false: 1, true: 2}[high]
	acl := config.ACL{Allow: []string{"Read"}, Topics: []string{"t"}} // a rule without both has no effect
	switch k := v.Kind(); {
	case k == reflect.Struct:
		if v.Type() == reflect.TypeOf(acl) {
			v.Set(reflect.ValueOf(acl))
		}
		if len(path) > 0 {
			set(v.FieldByIndex(path[0].Index), path[1:], high)
		}
	case k == reflect.String:
		v.SetString(strings.Repeat("x", n))
	case k == reflect.Bool:
		v.SetBool(high)
	case v.CanInt():
		v.SetInt(int64(n))
	case v.CanFloat():
		v.SetFloat(float64(n))
	case v.Type() == reflect.TypeFor[[]string]():
		v.Set(reflect.ValueOf([]string{"x", "y"}[:n]))
	case k == reflect.Pointer && v.Type().Elem().Kind() == reflect.Bool:
		v.Set(reflect.ValueOf(&high))
	case len(path) == 0 && !high: // the section or entry is missing
	default:
		item := reflect.New(v.Type().Elem())
		switch set(item.Elem(), path, high); k {
		case reflect.Pointer:
			v.Set(item)
		case reflect.Slice:
			v.Set(reflect.Append(v, item.Elem()))
		default:
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(reflect.ValueOf("x"), item.Elem())
		}
	}
}

func classify(before, after config.Config) string {
	all := compareKeys(before, after, machineChanges{})
	if before.Users != nil || after.Users != nil {
		all = append(all, compareACLs(before, after)...)
	}
	has := func(risk func(Difference) bool) bool { return slices.ContainsFunc(all, risk) }
	data, access := has(func(d Difference) bool { return d.Data }), has(func(d Difference) bool { return d.Access })
	switch {
	case len(all) == 0:
		return "not reported"
	case data && access && has(func(d Difference) bool { return d.Unknown }):
		return "unknown"
	case data && access:
		return "data access"
	case data:
		return "data"
	case access:
		return "access"
	case has(Difference.NeedsReview):
		return "refused"
	}
	return "harmless"
}
