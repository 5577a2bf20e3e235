package cluster

import (
	"slices"
	"testing"
)

func TestThreadSteps(t *testing.T) {
	for _, c := range []struct {
		from, to string
		want     []string
	}{
		{"8", "8", nil},
		{"8", "16", []string{"16"}},
		{"8", "17", []string{"16", "17"}},
		{"8", "100", []string{"16", "32", "64", "100"}},
		{"18", "9", []string{"9"}},
		{"18", "8", []string{"9", "8"}},
		{"19", "9", []string{"9"}}, // Kafka halves with integer division
		{"100", "1", []string{"50", "25", "12", "6", "3", "1"}},
		{"1", "3", []string{"2", "3"}},
		{"8", "0", nil},
		{"8", "many", nil},
		{"", "8", nil},
	} {
		if got := threadSteps(c.from, c.to); !slices.Equal(got, c.want) {
			t.Errorf("from %q to %q: got %q, want %q", c.from, c.to, got, c.want)
		}
	}
}
