package phrase

import (
	"testing"
	"time"
)

func TestAgo(t *testing.T) {
	for age, want := range map[time.Duration]string{
		73 * time.Hour:    "3 days ago",
		90 * time.Second:  "1m30s ago",
		-time.Second:      "0s ago",
		-59 * time.Minute: "59m0s in the future",
	} {
		if got := Ago(age); got != want {
			t.Errorf("%s: got %q, want %q", age, got, want)
		}
	}
}
