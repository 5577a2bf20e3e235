package app

import (
	"testing"

	"weir/provision/message/phrase"
)

func TestRateFlag_Spellings(t *testing.T) {
	const mib = 1 << 20
	for text, want := range map[string]int64{
		"0": 0, "50": 50 * mib, "+5": 5 * mib, "010": 10 * mib, "1_000": 1000 * mib, "0x10": 16 * mib, // as in earlier releases
		"0.5": mib / 2, "0B": 0, "50 MiB/s": 50 * mib, "20 MB/s": 20e6, "1g": 1024 * mib,
	} {
		var got int64
		if err := RateFlag(&got, phrase.MiB).Set(text); got != want || err != nil {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
}
