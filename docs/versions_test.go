package docs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/testenv/golden"
)

// TestVersionsReference_IsUpToDate generates the tables of operations and feature levels.
func TestVersionsReference_IsUpToDate(t *testing.T) {
	var page strings.Builder
	page.WriteString("<!-- Generated from provision/kafka/operations.go; go test ./docs -run Reference -update rewrites it. -->\n\n" +
		"# Kafka versions\n\nweir supports " + kafka.SupportedText() + ". It has built-in lock files for\n" + strings.Join(kafka.Supported(), ", ") +
		", and [resolves the other patch releases](../upgrades.md#patch-releases).\n\n" +
		"## Operations\n\nA feature level applies once it is [finalized](../upgrades.md#finalize-the-upgrade). `kraft.version` is 1 unless the cluster\n" +
		"has [a static quorum](../adopt.md#static-quorums). weir refuses an unsupported operation before any node stops.\n\n" +
		"| Operation | Kafka | Minimum feature level | If unsupported |\n|---|---|---|---|\n")
	for _, o := range kafka.Operations() {
		var levels []string
		for _, name := range slices.Sorted(maps.Keys(o.Levels)) {
			levels = append(levels, fmt.Sprintf("`%s` %d", name, o.Levels[name]))
		}
		fmt.Fprintf(&page, "| %s | %s | %s | %s |\n", strings.ToUpper(o.Name[:1])+o.Name[1:], o.Versions(), strings.Join(levels, ", "), cmp.Or(o.Otherwise, "Refused"))
	}
	writeLevels(&page)
	golden.File(t, "reference/versions.md", page.String())
}

func writeLevels(page *strings.Builder) {
	all := slices.DeleteFunc(kafka.AllSeries(), func(v kafka.Version) bool { return len(v.Levels) == 0 })
	page.WriteString("\n## Feature levels\n\nEach cell has the supported levels, and in parentheses the level that finalization sets if it is not the highest.\n" +
		"Finalization leaves `kraft.version` unchanged. A cluster can move to any series that supports all of its finalized levels.\n\n| Feature |")
	for _, v := range all {
		fmt.Fprintf(page, " %s |", v.Series)
	}
	page.WriteString("\n|---|" + strings.Repeat("---|", len(all)) + "\n")
	for _, name := range slices.Sorted(maps.Keys(all[len(all)-1].Levels)) {
		fmt.Fprintf(page, "| `%s` |", name)
		for _, v := range all {
			f, ok := configdef.Of(v.Name).Features()[name]
			if ok {
				fmt.Fprintf(page, " %d to %d", f.Min, f.Max)
			}
			if f.Default != f.Max && name != kafka.KRaftVersion {
				fmt.Fprintf(page, " (%d)", f.Default)
			}
			page.WriteString(" |")
		}
		page.WriteString("\n")
	}
}
