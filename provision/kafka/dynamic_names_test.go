package kafka

import (
	"slices"
	"testing"
)

func TestDynamicSettings_SortedAndUnique(t *testing.T) {
	if !slices.IsSorted(dynamic3) || len(slices.Compact(slices.Clone(dynamic3))) != len(dynamic3) {
		t.Errorf("not sorted, or named twice: %v", dynamic3)
	}
}
