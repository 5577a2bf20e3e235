package drive

import (
	"slices"
	"testing"
)

func TestSortMessages_HintsFollowCauses(t *testing.T) {
	got := sortMessages([]string{"machine b: failed", "hint: repair it", "machine a: failed"})
	if want := []string{"machine a: failed", "machine b: failed", "hint: repair it"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
