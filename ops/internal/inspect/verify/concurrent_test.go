package verify

import (
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestReadEach_OverlapsBoundedReadsAndKeepsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var partitions []int32
		for p := range int32(3 * concurrentReads) {
			partitions = append(partitions, p)
		}
		var started atomic.Int32
		respond := make(chan struct{})
		results := inBackground(func() ([]int32, error) {
			return readEach(partitions, func(p int32) int32 {
				started.Add(1)
				<-respond
				return p
			}), nil
		})
		synctest.Wait()
		if got := started.Load(); got != concurrentReads {
			t.Errorf("got %d concurrent reads, want %d", got, concurrentReads)
		}
		close(respond)
		if got, _ := results(); !slices.Equal(got, partitions) {
			t.Errorf("got %v, want %v", got, partitions)
		}
	})
}
