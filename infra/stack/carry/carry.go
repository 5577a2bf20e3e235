// Package carry copies a component's settings between the structs that represent it: the stack file section,
// the resource inputs and the spec.
//
// A setting has the same field name in all three, so it only needs to be declared in each; this package copies
// it by reflection.
package carry

import (
	"reflect"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/provision/machine/memo"
)

// Copy copies the non-zero fields of from into the matching zero-valued fields of to, which must be a pointer
// to a struct. Fields match if they have the same name (ignoring case) and the same kind. Embedded structs are
// flattened. It converts between values and pointers, and from either to Pulumi input types.
func Copy(to, from any) {
	values := map[string]reflect.Value{}
	collect(reflect.Indirect(reflect.ValueOf(from)), values)
	fill(reflect.ValueOf(to).Elem(), values)
}

// fieldsOf returns the fields of a struct, with lowercase names.
var fieldsOf = memo.Of(func(t reflect.Type) (all []reflect.StructField) {
	for f := range t.Fields() {
		f.Name = strings.ToLower(f.Name)
		all = append(all, f)
	}
	return all
})

// collect adds the non-zero fields of from to values, keyed by lowercase name.
func collect(from reflect.Value, values map[string]reflect.Value) {
	for i, f := range fieldsOf(from.Type()) {
		v := reflect.Indirect(from.Field(i))
		switch {
		case f.Anonymous && v.IsValid() && v.Kind() == reflect.Struct:
			collect(v, values)
		case f.IsExported() && v.IsValid() && !v.IsZero():
			values[f.Name] = v
		}
	}
}

func fill(to reflect.Value, values map[string]reflect.Value) {
	for i, f := range fieldsOf(to.Type()) {
		into := to.Field(i)
		if f.Anonymous && into.Kind() == reflect.Struct {
			fill(into, values)
			continue
		}
		v, ok := values[f.Name]
		if !ok || !f.IsExported() || !into.IsZero() {
			continue
		}
		if into.Kind() == reflect.Pointer && into.Type().Elem().Kind() == v.Kind() && v.CanConvert(into.Type().Elem()) {
			into.Set(reflect.New(into.Type().Elem()))
			into = into.Elem()
		}
		if input := reflect.ValueOf(inputOf(v)); into.Kind() == reflect.Interface && input.IsValid() && input.Type().AssignableTo(into.Type()) {
			into.Set(input)
		} else if (v.Kind() == into.Kind() || v.CanInt() && into.CanInt()) && v.CanConvert(into.Type()) {
			into.Set(v.Convert(into.Type()))
		}
	}
}

// inputOf converts v to a Pulumi input. It returns nil if v's type is not supported.
func inputOf(v reflect.Value) any {
	switch {
	case v.Kind() == reflect.String:
		return pulumi.String(v.String())
	case v.CanInt():
		return pulumi.Int(int(v.Int()))
	case v.Kind() == reflect.Bool:
		return pulumi.Bool(v.Bool())
	}
	if m, ok := convert[map[string]string](v); ok {
		return pulumi.ToStringMap(m)
	}
	if s, ok := convert[[]string](v); ok {
		return pulumi.ToStringArray(s)
	}
	if n, ok := convert[[]int](v); ok {
		return pulumi.ToIntArray(n)
	}
	return nil
}

func convert[T any](v reflect.Value) (T, bool) {
	if t := reflect.TypeFor[T](); v.Kind() == t.Kind() && v.CanConvert(t) {
		return v.Convert(t).Interface().(T), true
	}
	var zero T
	return zero, false
}
