package survey

import (
	"maps"
	"reflect"

	"weir/infra/stack/config"
	"weir/provision/machine/layout"
)

// OmitDefaults returns a copy of section with every field that equals its default set to zero.
func OmitDefaults[T any](section, defaults T) T {
	is, other := reflect.ValueOf(&section).Elem(), reflect.ValueOf(defaults)
	for _, f := range config.Fields(is.Type()) {
		if value := is.FieldByIndex(f.Index); reflect.DeepEqual(value.Interface(), other.FieldByIndex(f.Index).Interface()) {
			value.SetZero()
		}
	}
	return section
}

// LayoutOverrides returns the parts of a layout that differ from the component's defaults.
func LayoutOverrides(l layout.Layout, component string) (user, configDir, dataDir string) {
	d := layout.Default(component)
	l = OmitDefaults(l, d)
	return l.User, l.ConfigDir, l.DataDir
}

// Unnumbered returns the IDs, or nil if they match the default numbering that starts at first.
func Unnumbered[N int | int32](machines []config.Machine, of map[string]N, first N) map[string]N {
	if maps.Equal(of, config.Numbered(machines, first)) {
		return nil
	}
	return of
}
