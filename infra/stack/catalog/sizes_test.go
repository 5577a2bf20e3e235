package catalog_test

import (
	"fmt"
	"maps"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/stacktest"
	"weir/provision/kafka"
	"weir/provision/machine/systemd"
)

// In each case, released has spellings that earlier releases accepted, whose meaning must not change.
func TestSizes_Spellings(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		parse          func(string) int64
		released, more map[string]int64
	}{
		"containers.memory": {
			func(text string) int64 {
				b := config.Bytes(-1)
				_ = b.UnmarshalText([]byte(text))
				return int64(b)
			},
			map[string]int64{"0": 0, "-0": 0, "512": 512, "010": 10, "+1K": 1024, "512m": 512 * mib, "2G": 2048 * mib},
			map[string]int64{"1.5 GiB": 1536 * mib, "1GB": 1e9, "1,5g": -1},
		},
		"heap": {
			systemd.HeapBytes,
			map[string]int64{"1m": mib, "512M": 512 * mib, "2g": 2048 * mib, "2G": 2048 * mib},
			map[string]int64{"512 MiB": 512 * mib, "1 GB": 953 * mib, "512": 0, "512k": 0},
		},
		"diskReserve": {
			func(text string) int64 { return kafka.Spec{DiskReserve: text}.ReserveBytes() },
			map[string]int64{"64m": 64 * mib, "064M": 64 * mib, "+1g": 1024 * mib},
			map[string]int64{"1GiB": 1024 * mib, "1.0 GiB": 1024 * mib, "1024": 0},
		},
		"rebuildThrottle": {
			kafka.RebuildRate,
			map[string]int64{"80MiB/s": 80, " 080\tMiB/s": 80, "1048575 MiB/s": 1048575, "auto": 0},
			map[string]int64{"20 MB/s": 19, "1.5 GiB/s": 1536, "80": 0, "500 KiB/s": 0, "1TiB/s": 0},
		},
	} {
		maps.Copy(c.more, c.released)
		for text, want := range c.more {
			if got := c.parse(text); got != want {
				t.Errorf("%s: %q: got %d, want %d", name, text, got, want)
			}
		}
	}
}

func TestSizes_NewSpellingRestartsNothing(t *testing.T) {
	with := func(small, large string) string {
		return stacktest.Change(t, parsetest.ThreeServers, map[string]string{
			"Kafka.heap": small, "ZooKeeper.heap": large, "Kafka.diskReserve": large, "Kafka.overrides": fmt.Sprintf("[{machines: [a], heap: %s}]", large),
		})
	}
	if got := restarted(t, with("512m", "1g"), with("0.5 GiB", "1GiB")); len(got) > 0 {
		t.Errorf("%q would restart", got)
	}
}
