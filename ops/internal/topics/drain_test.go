package topics

import (
	"slices"
	"strings"
	"testing"
)

func TestParseBrokers(t *testing.T) {
	for args, want := range map[string][]int32{
		"3": {3}, "db-3|db-1": {2, 0}, "3,4": {3, 4}, "db-1, 2": {0, 2}, "db-3|2": {2}, "010": {10},
		"db-9": nil, "3|": nil, "3,": nil, "4294967299": nil,
	} {
		got, err := parseBrokers(strings.Split(args, "|"), map[string]int32{"db-1": 0, "db-3": 2})
		if !slices.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %v, %v; want %v", args, got, err, want)
		}
	}
}
