// Package parallel runs a function concurrently for each item of a slice, such as the machines of a cluster.
//
// This package is not part of weir's public API.
package parallel

import (
	"cmp"
	"errors"
	"sync"
)

// Map calls do concurrently for all items and returns the results in item order.
func Map[T, R any](items []T, do func(T) R) []R {
	results, _ := Try(items, func(item T) (R, error) { return do(item), nil })
	return results
}

// Each calls do concurrently for all items and joins the errors in item order.
func Each[T any](items []T, do func(T) error) error { return errors.Join(Map(items, do)...) }

// Do calls the functions concurrently, waits for all of them, and returns the first error in argument order.
func Do(functions ...func() error) error {
	return cmp.Or(Map(functions, func(f func() error) error { return f() })...)
}

// Try calls do concurrently for all items and returns the results and the errors in item order.
func Try[T, R any](items []T, do func(T) (R, error)) ([]R, []error) {
	results, errs := make([]R, len(items)), make([]error, len(items))
	var wg sync.WaitGroup
	for i, item := range items {
		wg.Go(func() { results[i], errs[i] = do(item) })
	}
	wg.Wait()
	return results, errs
}

// First calls do concurrently for all items and returns the first successful result, without waiting for the other calls.
// If every call fails, errs holds the errors in item order. It is not nil, even without items.
func First[T, R any](items []T, do func(T) (R, error)) (result R, errs []error) {
	results, failed, done := make([]R, len(items)), make([]error, len(items)), make(chan int, len(items))
	for i, item := range items {
		go func() {
			results[i], failed[i] = do(item)
			done <- i
		}()
	}
	for range items {
		if i := <-done; failed[i] == nil {
			return results[i], nil
		}
	}
	return result, failed
}
