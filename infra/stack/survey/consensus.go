package survey

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"weir/infra/stack/config"
)

// Consensus merges one config section per machine by taking the most common value for each key, and adds a note
// for any disagreement. Machines can disagree after an interrupted change.
func Consensus[T any](r *Survey, at string, machines []string, all []T) T {
	var section T
	into := reflect.ValueOf(&section).Elem()
	for _, f := range config.Fields(into.Type()) {
		key := at + "." + f.Tag.Get("yaml")
		values := make([]any, len(all))
		for n, one := range all {
			values[n] = reflect.ValueOf(one).FieldByIndex(f.Index).Interface()
		}
		if _, ok := values[0].(config.Settings); ok {
			into.FieldByIndex(f.Index).Set(reflect.ValueOf(r.settings(key, machines, values)))
			continue
		}
		if value := r.mostCommon(key, machines, values); value != nil {
			into.FieldByIndex(f.Index).Set(reflect.ValueOf(value))
		}
	}
	return section
}

func (r *Survey) settings(at string, machines []string, all []any) config.Settings {
	keys := map[string]bool{}
	for _, one := range all {
		for key := range one.(config.Settings) {
			keys[key] = true
		}
	}
	settings := config.Settings{}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		values := make([]any, len(all))
		for i, one := range all {
			if value, set := one.(config.Settings)[key]; set {
				values[i] = value
			}
		}
		if value := r.mostCommon(fmt.Sprintf("%s[%q]", at, key), machines, values); value != nil {
			settings[key] = value.(string)
		}
	}
	return settings
}

// List returns the address list that the most machines agree on.
func (r *Survey) List(what string, names, lists []string) []string {
	values := make([]any, len(lists))
	for i, l := range lists {
		values[i] = l
	}
	return strings.Fields(r.mostCommon(what, names, values).(string))
}

// mostCommon returns the value that the most machines have. Ties go to the value that reached that count first.
// A nil value means that the setting is absent.
func (r *Survey) mostCommon(at string, machines []string, values []any) any {
	machinesByValue := map[string][]string{}
	var shown []string
	best := 0
	for i, v := range values {
		// Equal sections print differently if they contain a pointer, so the first one represents the others.
		values[i] = values[slices.IndexFunc(values, func(other any) bool { return reflect.DeepEqual(other, v) })]
		text := show(values[i])
		if machinesByValue[text] == nil {
			shown = append(shown, text)
		}
		machinesByValue[text] = append(machinesByValue[text], machines[i])
		if len(machinesByValue[text]) > len(machinesByValue[show(values[best])]) {
			best = i
		}
	}
	if len(shown) > 1 {
		var parts []string
		for _, text := range shown {
			parts = append(parts, text+" on "+strings.Join(machinesByValue[text], ", "))
		}
		r.Note("the machines disagree on %s after an interrupted change: %s; using %s, which the next `ops up` will apply to all machines", at, strings.Join(parts, " and "), show(values[best]))
	}
	return values[best]
}

func show(value any) string {
	if value == nil || reflect.ValueOf(value).IsZero() {
		return "(unset)"
	}
	return fmt.Sprint(value)
}
