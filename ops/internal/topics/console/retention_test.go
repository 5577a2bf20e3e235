package console

import (
	"cmp"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/cluster"
)

func TestRetention_Admit(t *testing.T) {
	const day = 24 * time.Hour
	type settings = map[string]string
	for name, c := range map[string]struct {
		settings   settings
		age, ahead time.Duration
		key        sarama.Encoder
		declared   bool
		unknown    error
		want       string // the number of admitted records out of ten, and a part of the error
	}{
		"recent":           {age: 6 * day, want: "10"},
		"old":              {age: 8 * day, want: "0 `ops topic alter t --config retention.ms=-1`"},
		"declared":         {age: 8 * day, declared: true, want: "0 in the stack file"},
		"slow workstation": {age: 6 * day, ahead: 2 * day, want: "0 --yes-delete-data"},
		"fast workstation": {age: 8 * day, ahead: -2 * day, want: "10"},
		"unknown time":     {unknown: cluster.ErrUnknownTime, want: "0 the cluster's time is unknown"},
		"no limit":         {age: 8 * day, settings: settings{retentionMs: "-1"}, want: "10"},
		"compacted":        {age: 8 * day, settings: settings{"cleanup.policy": "compact"}, want: "10"},
		"both policies":    {age: 8 * day, settings: settings{"cleanup.policy": "compact,delete"}, want: "0 immediately"},
		"restamped":        {age: 8 * day, settings: settings{"message.timestamp.type": "LogAppendTime"}, want: "10"},
		"size, no key":     {settings: settings{retentionBytes: "3500"}, want: "6 retention.bytes=-1"},
		"size, one key": {
			settings: settings{retentionBytes: "3500"}, key: sarama.StringEncoder("k"), want: "3 retention.bytes=-1",
		},
	} {
		t.Run(name, func(t *testing.T) {
			all := settings{retentionMs: "604800000", retentionBytes: "-1", "cleanup.policy": "delete"}
			maps.Copy(all, c.settings)
			r := retention{topic: "t", declared: c.declared, partitions: 2, written: map[int32]int64{}}
			r.clock.MaxOffset = c.ahead
			r.unknown = cmp.Or(c.unknown, r.setLimits(all))
			m := &sarama.ProducerMessage{Partition: anyPartition, Key: c.key, Timestamp: time.Now().Add(-c.age)}
			m.Value = make(sarama.ByteEncoder, 1000)
			var err error
			admitted := 0
			for ; admitted < 10; admitted++ {
				if err = r.admit(m); err != nil {
					break
				}
			}
			count, text, _ := strings.Cut(c.want, " ")
			if fmt.Sprint(admitted) != count || !strings.Contains(fmt.Sprint(err), text) {
				t.Errorf("got %d records and %v, want %s", admitted, err, c.want)
			}
		})
	}
}
