package catalog

import (
	"slices"
	"strings"

	"weir/infra/stack/component/kafka"
	"weir/infra/stack/config"
)

// Keys returns the rows of all keys of the stack file, in the order of the components.
func Keys() []config.Key {
	var all []config.Key
	for _, comp := range All() {
		all = append(all, comp.Keys()...)
	}
	return all
}

// Changes returns the effect of changing each key of the stack file.
func Changes() config.Changes {
	rows := config.Changes{}
	for _, key := range Keys() {
		rows[key.Name] = config.Change{How: key.How, Note: key.Note, Risks: key.Risks}
	}
	return rows
}

// UnrecoverableKeys returns a phrase that lists the keys whose rows are marked as lost. A name that is lost in several
// sections is listed once, and Kafka's keys come last.
func UnrecoverableKeys() string {
	lost := slices.DeleteFunc(Keys(), func(key config.Key) bool { return key.Recovery != config.Lost })
	sectionCount := map[string]int{}
	for _, key := range lost {
		_, name, _ := strings.Cut(key.Name, ".")
		sectionCount[name]++
	}
	kafkaKeys := kafka.Component{}.Keys()
	var general, repeated, underKafka []string
	for _, key := range lost {
		section, name, _ := strings.Cut(key.Name, ".")
		path := strings.ToLower(section) + "." + name
		switch {
		case sectionCount[name] > 1:
			if !slices.Contains(repeated, "every "+name) {
				repeated = append(repeated, "every "+name)
			}
		case slices.Contains(kafkaKeys, key):
			underKafka = append(underKafka, strings.TrimPrefix(path, "kafka."))
		default:
			general = append(general, strings.TrimPrefix(path, "config."))
		}
	}
	last := len(underKafka) - 1
	return strings.Join(slices.Concat(general, repeated), ", ") +
		", and under kafka: " + strings.Join(underKafka[:last], ", ") + " and " + underKafka[last]
}
