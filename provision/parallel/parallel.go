// Package parallel runs a function concurrently for each item of a slice, such as the machines of a cluster.
//
// This package is not part of weir's public API.
package parallel

import (
	"errors"
	"sync"
)

// Map calls do concurrently for all items and returns the results in item order.
func Map[T, R any](items []T, do func(T) R) []R {
	results := make([]R, len(items))
	var wg sync.WaitGroup
	for i, item := range items {
		wg.Go(func() { results[i] = do(item) })
	}
	wg.Wait()
	return results
}

// Each calls do concurrently for all items and joins the errors in item order.
func Each[T any](items []T, do func(T) error) error { return errors.Join(Map(items, do)...) }
