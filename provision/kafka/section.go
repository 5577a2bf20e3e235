package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"weir/provision/machine/properties"
)

// setting is one line of server.properties, with the features that decide which Kafka versions get it.
type setting struct {
	key, value, note string
	// The line is written only if the version has all features in needs, and does not have the feature in unless, which
	// supersedes the setting.
	needs, unless Feature
	// added marks a setting that weir adds to the article's configuration. Plain files omit it.
	added bool
}

// fileHeader is the comment at the top of every generated file.
const fileHeader = "Written by weir; changes by hand are undone."

// section builds a file section from the settings that apply to the Kafka version. In a plain file, it omits
// all comments.
func (s Spec) section(title string, settings []setting) properties.Section {
	has := s.version().Features
	out := properties.Section{Title: title}
	if s.Plain {
		out.Title = ""
	}
	out.Settings = slices.Grow(out.Settings, len(settings))
	for _, row := range settings {
		if !has.Has(row.needs) || row.unless != 0 && has.Has(row.unless) || s.Plain && row.added {
			continue
		}
		line := properties.Setting{Key: row.key, Value: row.value, Note: row.note}
		if s.Plain {
			line.Note = ""
		}
		out.Settings = append(out.Settings, line)
	}
	return out
}

// linesOf flattens a properties file into a map.
func linesOf(file properties.File) map[string]string {
	all := map[string]string{}
	for _, section := range file {
		for _, line := range section.Settings {
			all[line.Key] = line.Value
		}
	}
	return all
}

// settingsOf converts a map to a list of settings sorted by key.
func settingsOf(all map[string]string) (rows []setting) {
	for _, key := range slices.Sorted(maps.Keys(all)) {
		rows = append(rows, setting{key: key, value: all[key]})
	}
	return rows
}

// errorIn returns an error stating that a generated file is missing or malformed. err may be nil.
func errorIn(file string, err error) error {
	return fmt.Errorf("%s is not in the format that weir generates: %w", file, cmp.Or(err, errIncomplete))
}

var errIncomplete = errors.New("the file is missing or incomplete")
