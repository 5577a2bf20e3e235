package provider

import (
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// transform applies change to v and, recursively, to every nested value, passing each value's key. List items
// get the key of their list.
func transform(key string, v property.Value, change func(key string, v property.Value) property.Value) property.Value {
	switch {
	case v.IsMap():
		m := v.AsMap().AsMap() // Set would copy the whole map for each key
		for k, item := range m {
			m[k] = transform(k, item, change)
		}
		v = property.WithGoValue(v, property.NewMap(m))
	case v.IsArray():
		a := v.AsArray().AsSlice()
		for i := range a {
			a[i] = transform(key, a[i], change)
		}
		v = property.WithGoValue(v, property.NewArray(a))
	}
	return change(key, v)
}
