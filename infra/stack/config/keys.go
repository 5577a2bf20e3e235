package config

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"weir/provision/machine/memo"
)

// Namespace is the prefix of weir's keys in a stack file, regardless of the project's name.
const Namespace = "weir:"

// Fields returns the fields of a section that have a YAML key, including those from embedded structs.
func Fields(section reflect.Type) []reflect.StructField { return slices.Clone(fields(section)) }

var fields = memo.Of(func(section reflect.Type) []reflect.StructField {
	return slices.DeleteFunc(reflect.VisibleFields(section), func(f reflect.StructField) bool { return f.Anonymous || f.Tag.Get("yaml") == "-" })
})

// JoinPath appends a key to a config path, in brackets if the key contains a separator.
func JoinPath(path, key string) string {
	if strings.ContainsAny(key, ".[] ") {
		return fmt.Sprintf("%s[%q]", path, key)
	}
	if path == "" {
		return key
	}
	return path + "." + key
}
