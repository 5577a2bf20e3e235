package stacktest

import (
	"reflect"

	"weir/infra/stack/config"
)

// Value is one occurrence of a key that holds a value rather than further keys.
type Value struct {
	// Keys leads from a top-level key to this one. Keys are named as in catalog.Changes.
	Keys []string
	// Field can be set, unless it is part of a map's entry.
	Field reflect.Value
}

// Key returns the name of the value's own key.
func (v Value) Key() string { return v.Keys[len(v.Keys)-1] }

// Values returns the keys of all sections that a config has, whether they are set or not.
func Values(c *config.Config) []Value { return valuesBelow(nil, reflect.ValueOf(c).Elem()) }

func valuesBelow(keys []string, v reflect.Value) (all []Value) {
	if !holdsKeys(v.Type()) {
		return []Value{{Keys: keys, Field: v}}
	}
	switch v.Kind() {
	case reflect.Struct:
		for _, f := range config.Fields(v.Type()) {
			key := v.Type().Name() + "." + f.Tag.Get("yaml")
			all = append(all, valuesBelow(append(keys[:len(keys):len(keys)], key), v.FieldByIndex(f.Index))...)
		}
	case reflect.Pointer:
		if !v.IsNil() {
			all = valuesBelow(keys, v.Elem())
		}
	default:
		for _, entry := range v.Seq2() {
			all = append(all, valuesBelow(keys, entry)...)
		}
	}
	return all
}

// holdsKeys reports whether a type is a section, or a list or map of sections.
func holdsKeys(t reflect.Type) bool {
	if k := t.Kind(); k == reflect.Pointer || k == reflect.Slice || k == reflect.Map {
		t = t.Elem()
	}
	return t.Kind() == reflect.Struct
}
