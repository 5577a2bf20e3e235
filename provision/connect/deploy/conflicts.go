package deploy

import (
	"maps"
	"slices"

	"weir/provision/connect/connector"
	"weir/provision/message/hint"
)

// allFiles returns the files of all reachable workers.
func (p *Plan) allFiles() connector.Files {
	var all []connector.Files
	for _, name := range slices.Sorted(maps.Keys(p.files)) {
		all = append(all, p.files[name])
	}
	return connector.Merge(all...)
}

// outside returns the connectors of other sets and the undeclared ones, unless this set now declares them.
func (p *Plan) outside() []connector.Definition {
	return slices.DeleteFunc(p.allFiles().Outside(p.set, p.view.Connectors), func(def connector.Definition) bool {
		return slices.Contains(p.record.Owned, def.Name)
	})
}

// checkConflicts returns an error for each conflict of the set's connectors with each other or with any other connector.
// A conflict that exists already and loses no data is only a warning.
func (d Deployment) checkConflicts(p *Plan) (errs []error) {
	outside, reported := p.outside(), map[connector.Conflict]bool{}
	for i, def := range p.definitions {
		for _, c := range def.ConflictsWith(slices.Concat(p.definitions[:i], outside)) {
			switch {
			case reported[c]:
			case !c.LosesData && p.exists(c):
				d.Warn(c.Error() + "; " + c.Advice())
			default:
				errs = append(errs, hint.Wrap(c, "%s", c.Advice()))
			}
			reported[c] = true
		}
	}
	return errs
}

// exists reports whether the connectors have the conflict before the change.
func (p *Plan) exists(c connector.Conflict) bool {
	first, _ := p.view.Connector(c.First)
	second, _ := p.view.Connector(c.Second)
	files := p.allFiles()
	return slices.Contains(files.Resolve(second).ConflictsWith([]connector.Definition{files.Resolve(first)}), c)
}

// Warnings describes the replication slots that the removed and changed connectors leave behind.
func (p *Plan) Warnings() (all []string) {
	leaving, files := p.removed(), p.allFiles()
	for _, def := range p.changed() {
		if c, exists := p.view.Connector(def.Name); exists {
			leaving = append(leaving, c)
		}
	}
	remaining := slices.Concat(p.definitions, p.outside())
	for _, c := range leaving {
		if text := files.Resolve(c).SlotWarning(remaining); text != "" {
			all = append(all, text)
		}
	}
	return all
}
