package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/configdef"
	"weir/provision/machine"
)

// sensitiveChanges writes the changes of a resource that can expire records or revoke access. They are part of the
// summary because the summary is all that an operator sees before confirming, or in a pipeline's log.
func (w *writer) sensitiveChanges(depth int, r Resource) {
	var settings []string
	for _, m := range r.Machines {
		for _, s := range m.Steps {
			switch {
			case r.Type == "User" && r.Action == Change, s.Kind == "topic" && s.Action != machine.Create:
				w.step(depth, "", s)
			case r.Type == "Kafka" && s.Kind == "file" && s.Action == machine.Change && strings.HasSuffix(s.Target, ".properties"):
				settings = append(settings, changedSettings(s.Diff)...)
			}
		}
	}
	slices.Sort(settings)
	for _, text := range slices.Compact(settings) {
		w.line(depth, table.Clean(text))
	}
}

// changedSettings returns the old and new values of the sensitive settings in a unified diff of a properties file.
func changedSettings(diff string) []string {
	type change struct{ from, to string }
	changes := map[string]change{}
	for line := range strings.Lines(diff) {
		name, value, ok := strings.Cut(strings.TrimSpace(line[1:]), "=")
		if !ok || !configdef.AffectsData(name) && !configdef.AffectsAccess(name) {
			continue
		}
		switch c := changes[name]; line[0] {
		case '-':
			changes[name] = change{value, c.to}
		case '+':
			changes[name] = change{c.from, value}
		}
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(changes)) {
		if c := changes[name]; c.from != c.to {
			all = append(all, fmt.Sprintf("%s changes from %s to %s", name, cmp.Or(c.from, "the default"), cmp.Or(c.to, "the default")))
		}
	}
	return all
}
