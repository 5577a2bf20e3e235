package verify

import "golang.org/x/sync/errgroup"

// concurrentReads is the number of partitions from which a check reads a few records at the same time.
const concurrentReads = 16

// readEach calls read concurrently for the partitions, and returns the results in the same order.
func readEach[T any](partitions []int32, read func(partition int32) T) []T {
	results := make([]T, len(partitions))
	var group errgroup.Group
	group.SetLimit(concurrentReads)
	for i, p := range partitions {
		group.Go(func() error {
			results[i] = read(p)
			return nil
		})
	}
	_ = group.Wait() // the results hold the errors
	return results
}

// pending waits for the result of a call that [inBackground] has started.
type pending[T any] func() (T, error)

// inBackground starts f, so that its round trips overlap those of the caller. f must end with its context.
func inBackground[T any](f func() (T, error)) pending[T] {
	var value T
	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		value, err = f()
	}()
	return func() (T, error) {
		<-done
		return value, err
	}
}
