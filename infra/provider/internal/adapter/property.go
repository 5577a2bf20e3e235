package adapter

import (
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/common/util/mapper"
	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

// Transform applies change to v and, recursively, to every nested value, passing each value's key. List items
// get the key of their list.
func Transform(key string, v property.Value, change func(key string, v property.Value) property.Value) property.Value {
	switch {
	case v.IsMap():
		m := v.AsMap().AsMap() // Set would copy the whole map for each key
		for k, item := range m {
			m[k] = Transform(k, item, change)
		}
		v = property.WithGoValue(v, property.NewMap(m))
	case v.IsArray():
		a := v.AsArray().AsSlice()
		for i := range a {
			a[i] = Transform(key, a[i], change)
		}
		v = property.WithGoValue(v, property.NewArray(a))
	}
	return change(key, v)
}

// ValueAt returns a nested property, which is null if it is missing.
func ValueAt(m property.Map, path ...string) property.Value {
	v := property.New(m)
	for _, key := range path {
		if !v.IsMap() {
			return property.Value{}
		}
		v = v.AsMap().Get(key)
	}
	return v
}

// TextAt returns a nested string, or "".
func TextAt(m property.Map, path ...string) string {
	if v := ValueAt(m, path...); v.IsString() {
		return v.AsString()
	}
	return ""
}

// Decode decodes the properties that T has, and ignores the others. infer has validated them in another request.
func Decode[T any](properties property.Map) (decoded T) {
	plain := resource.ToResourcePropertyMap(WithoutSecrets(properties)).Mappable()
	_ = mapper.New(&mapper.Opts{IgnoreMissing: true, IgnoreUnrecognized: true}).Decode(plain, &decoded)
	return decoded
}

// WithoutSecrets removes the secret markers.
func WithoutSecrets(m property.Map) property.Map {
	return Transform("", property.New(m), func(_ string, v property.Value) property.Value { return v.WithSecret(false) }).AsMap()
}
