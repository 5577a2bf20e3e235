package movetable

import (
	"strings"
	"testing"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/procedure/reassign"
)

func TestWriteTraffic(t *testing.T) {
	d := reassign.Document{Traffic: &reassign.Traffic{Seconds: 10}}
	for id, writes := range [][2]float64{{20, 20}, {16, 8}, {0, 8}} {
		d.Brokers = append(d.Brokers, reassign.Load{
			Broker: int32(id), TrafficBefore: &reassign.Rate{WriteBytes: writes[0] * (1 << 20)}, TrafficAfter: &reassign.Rate{WriteBytes: writes[1] * (1 << 20)},
		})
	}
	const want = `BROKER  WRITES    AFTER     ESTIMATED READS  AFTER
0       20 MiB/s  20 MiB/s  0 B/s            0 B/s
1       16 MiB/s  8 MiB/s   0 B/s            0 B/s
2       0 B/s     8 MiB/s   0 B/s            0 B/s
traffic of the preferred leaders, sampled for 10.0 s

`
	var out strings.Builder
	if err := WriteTraffic(&out, d, table.Style{}); err != nil || out.String() != want {
		t.Errorf("got %v and\n%s\nwant\n%s", err, &out, want)
	}
}
