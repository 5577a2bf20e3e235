package kafkatest

import (
	"reflect"

	"weir/provision/fleet"
)

// Complete replaces the nil hooks of g with hooks that do nothing.
func Complete(g fleet.Guard) fleet.Guard {
	for _, hook := range reflect.ValueOf(&g).Elem().Fields() {
		if hook.Kind() == reflect.Func && hook.IsNil() {
			hook.Set(reflect.MakeFunc(hook.Type(), func([]reflect.Value) (zero []reflect.Value) {
				for i := range hook.Type().NumOut() {
					zero = append(zero, reflect.Zero(hook.Type().Out(i)))
				}
				return zero
			}))
		}
	}
	return g
}
