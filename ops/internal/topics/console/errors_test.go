package console

import (
	"strings"
	"testing"
)

func TestTooLarge_WithoutPermissionToReadTheLimit(t *testing.T) {
	w := &writer{ProduceOptions: ProduceOptions{Topic: "orders"}, limit: 1000, limitDenied: true}
	for size, want := range map[int]string{1000: "more than topic orders accepts", 1001: "missing permission: DescribeConfigs"} {
		if got := w.tooLarge(1, size).Error(); !strings.Contains(got, want) {
			t.Errorf("%d bytes: got %q, want %q", size, got, want)
		}
	}
}
