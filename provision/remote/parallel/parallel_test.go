package parallel_test

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"weir/provision/remote/parallel"
)

func TestMap_RunsConcurrentlyAndPreservesOrder(t *testing.T) {
	var all sync.WaitGroup // barrier; deadlocks unless the calls run concurrently
	all.Add(3)
	got := parallel.Map([]int{1, 2, 3}, func(n int) int {
		all.Done()
		all.Wait()
		return n * n
	})
	if want := []int{1, 4, 9}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEach_JoinsErrorsInOrder(t *testing.T) {
	err := parallel.Each([]string{"a", "", "b"}, func(text string) error {
		if text == "" {
			return nil
		}
		return errors.New(text)
	})
	if err == nil || err.Error() != "a\nb" {
		t.Errorf("got %v, want a and b", err)
	}
	if err := parallel.Each(nil, func(string) error { return errors.New("called") }); err != nil {
		t.Errorf("of nothing: %v", err)
	}
}
