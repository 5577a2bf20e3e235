package machines

import "testing"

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
