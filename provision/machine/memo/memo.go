// Package memo keeps the results of pure functions.
//
// This package is not part of weir's public API.
package memo

import "sync"

// Of returns a function that computes f once for each argument, and is safe for concurrent use. The result must depend only
// on the argument and on the program itself, and must not be modified. Results are never evicted, so f must have few
// distinct arguments, such as Kafka versions or Go types.
func Of[K comparable, V any](f func(K) V) func(K) V {
	var results sync.Map
	return func(key K) V {
		value, known := results.Load(key)
		if !known {
			value, _ = results.LoadOrStore(key, f(key))
		}
		return value.(V)
	}
}
