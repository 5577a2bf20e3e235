package machines

import (
	"strings"
	"testing"

	"weir/ops/internal/machines/trim"
	"weir/provision/inventory"
)

func TestKeep_Spellings(t *testing.T) {
	const mib = 1 << 20
	for text, want := range map[string]int64{
		"500m": 500 * mib, "20G": 20480 * mib, "500MiB": 500 * mib, "1giB": 1024 * mib, "+01m": mib, // as in earlier releases
		"1.5 GiB": 1536 * mib, "2MB": 2e6, "500": 0, "0m": 0, "512k": 0, "": 0,
	} {
		if got, err := (clusterFlags{topic: "logs", keep: text}).request(); got.Keep != want || (err == nil) != (want > 0) {
			t.Errorf("%q: got %d, %v; want %d", text, got.Keep, err, want)
		}
	}
}

func TestPreventRefill_IncludesRequiredConsent(t *testing.T) {
	for _, c := range []struct {
		topic  string
		strict bool
		want   string
	}{
		{"logs", true, "`ops topic alter logs --config retention.bytes=1024 --yes-delete-data`"},
		{"logs", false, "`ops topic alter logs --config retention.bytes=1024`"},
		{"declared", true, "`ops up --yes-delete-data`"},
		{"declared", false, "`ops up`"},
	} {
		cluster := inventory.Cluster{RequireConfirmation: &c.strict, Topics: []inventory.Topic{{Name: "declared"}}}
		if got := preventRefill(cluster, trim.Request{Topic: c.topic, Keep: 1024}); !strings.Contains(got, c.want) {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
