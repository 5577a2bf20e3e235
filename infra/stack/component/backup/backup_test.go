package backup

import (
	"slices"
	"testing"

	"weir/infra/stack/config"
)

func TestPermissions_CoverEveryMatchingTopic(t *testing.T) {
	for pattern, want := range map[string]string{
		"orders": "orders", `orders\.eu`: "orders.eu", "orders.*": "orders*", "^orders.*": "orders*", "orders?": "order*", "orders|clicks": "*", "(?i)orders": "*",
	} {
		if got := permissions(config.Backup{Topics: []string{pattern}}).Rules[0].Topics; !slices.Equal(got, []string{"__consumer_offsets", want}) {
			t.Errorf("%s: got %q, want %s", pattern, got, want)
		}
	}
}
