package draft

import (
	"slices"
	"strings"

	"weir/ops/internal/components"
	"weir/ops/internal/components/descriptor"
)

// presets holds the optional components' additions to a stack file.
type presets struct {
	// Sections is their YAML, indented for the cluster's key.
	Sections string
	DemoJobs []string
}

// presets combines the presets of the default components and then of the requested components. existing is
// true for an adopted or recovered cluster, which gets no defaults. machines holds the names as YAML values.
func (d Draft) presets(machines []string, existing bool) (all presets) {
	var defaults, requested []*descriptor.Preset
	for _, c := range components.All() {
		switch {
		case c.Preset == nil:
		case c.Preset.Usage == "" && !existing && !d.Article:
			defaults = append(defaults, c.Preset)
		case slices.Contains(d.With, c.Name):
			requested = append(requested, c.Preset)
		}
	}
	for _, p := range append(defaults, requested...) {
		for line := range strings.Lines(p.Sections(machines, d.Containers > 0)) {
			all.Sections += "    " + line
		}
		if p.DemoJob != "" {
			all.DemoJobs = append(all.DemoJobs, p.DemoJob)
		}
	}
	return all
}
