package memo

import "testing"

func TestOf_ComputesOncePerArgument(t *testing.T) {
	calls := 0
	square := Of(func(n int) int { calls++; return n * n })
	if got := [3]int{square(2), square(3), square(2)}; got != [3]int{4, 9, 4} || calls != 2 {
		t.Errorf("got %v after %d calls, want [4 9 4] after 2", got, calls)
	}
}
