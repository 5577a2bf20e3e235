package connector

import (
	"maps"
	"regexp"
	"slices"

	"weir/provision/connect/rest"
	"weir/provision/machine/properties"
)

// reference matches a value that is a [Reference].
var reference = regexp.MustCompile(`^\$\{file:([^:}]+):([^}]+)\}$`)

// Resolve returns the definition of an existing connector, with the values of those secrets that are in f.
func (f Files) Resolve(c rest.Connector) Definition {
	d := Definition{Name: c.Name, Plain: map[string]string{}, Secret: map[string]string{}}
	for key, value := range c.Config {
		d.Plain[key] = value
		if match := reference.FindStringSubmatch(value); match != nil {
			settings, _ := properties.ParseUTF8(f.contents[match[1]]) // a damaged file is reported as drift
			if secret, exists := settings[match[2]]; exists {
				d.Secret[key] = secret
			}
		}
	}
	return d
}

// Outside returns the connectors that other sets declare, and the existing connectors that the named set does not
// own. A connector can appear twice, because it may differ from its declaration.
func (f Files) Outside(set string, existing []rest.Connector) (all []Definition) {
	for _, name := range slices.Sorted(maps.Keys(f.Records)) {
		if name != set {
			all = append(all, Set{Connectors: f.Records[name].Connectors}.Definitions(f.Secrets(name), nil)...)
		}
	}
	for _, c := range existing {
		if !slices.Contains(f.Records[set].Owned, c.Name) {
			all = append(all, f.Resolve(c))
		}
	}
	return all
}

// DeletionWarning returns the [Definition.SlotWarning] for deleting an undeclared connector.
func (f Files) DeletionWarning(c rest.Connector, existing []rest.Connector) string {
	return f.Resolve(c).SlotWarning(slices.DeleteFunc(f.Outside("", existing), func(d Definition) bool { return d.Name == c.Name }))
}

// Merge returns the files of several workers, which disagree after an interrupted change or if one was unreachable. A
// merged record has the connectors and the owned names of all workers' records.
func Merge(workers ...Files) Files {
	merged := Files{Records: map[string]Record{}, contents: map[string]string{}}
	for _, f := range workers {
		maps.Copy(merged.contents, f.contents)
		for set, r := range f.Records {
			before := merged.Records[set]
			r.Connectors, r.Owned = slices.Concat(before.Connectors, r.Connectors), slices.Concat(before.Owned, r.Owned)
			merged.Records[set] = r
		}
	}
	return merged
}
