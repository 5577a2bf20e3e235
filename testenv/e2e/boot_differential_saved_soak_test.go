//go:build soak

package e2e

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fate classifies an acknowledged record that a consumer cannot read after an outage.
type fate string

const (
	fateSaved      fate = "were saved"
	fateOnNoDisk   fate = "were below the checkpoint of no disk that had them"
	fateOnFollower fate = "are only on a follower, because the leader has a hole"
	fateNoLeader   fate = "were erased from a broker that started before the partition's next leader"
	fateUnsaved    fate = "were erased from a broker that returned to a running leader"
)

func logFates(t *testing.T, where string, fates map[fate]int) {
	t.Helper()
	for _, f := range slices.Sorted(maps.Keys(fates)) {
		t.Logf("%s, %d records %s", where, fates[f], f)
	}
}

// countFates fails if a replica has lost a record to a leader that was running before its check compared the two. That
// includes a leader that Kafka elects only when the last broker returns.
func (o *plannedOutage) countFates(t *testing.T) map[fate]int {
	saved, remaining := o.takeSaved(t), o.readDisks(t)
	compared, started := map[int]time.Time{}, map[int]time.Time{}
	for machine := range o.held {
		compared[machine] = o.lastLogged(t, machine, ": (checking|comparing) the logs")
		started[machine] = o.lastLogged(t, machine, brokerStarted)
	}
	cameLast := func(machine int) bool {
		return !slices.ContainsFunc(o.plan.starts, func(other int) bool {
			return other != machine && started[other].After(compared[machine])
		})
	}
	all, returns := map[fate]int{}, 0
	for p, acked := range o.acked {
		returned := func(machine int) bool {
			return cameLast(machine) || (!o.led[p].IsZero() && o.led[p].Before(compared[machine]))
		}
		for machine := range o.held {
			if returned(machine) {
				returns++
			}
		}
		fates := map[fate]int{}
		for offset := range acked {
			holders := machinesWith(o.held, p, offset)
			switch {
			case o.kept[p][offset]:
			case saved[p][offset]:
				fates[fateSaved]++
			case len(holders) == 0:
				fates[fateOnNoDisk]++
			case len(machinesWith(remaining, p, offset)) > 0:
				fates[fateOnFollower]++
			case slices.ContainsFunc(holders, returned):
				fates[fateUnsaved]++
			default:
				fates[fateNoLeader]++
			}
		}
		if fates[fateUnsaved] > 0 {
			t.Errorf("partition %d: got %d records that %s, want none", p, fates[fateUnsaved], fateUnsaved)
		}
		for f, records := range fates {
			all[f] += records
		}
	}
	t.Logf("%d replicas returned to a running leader", returns)
	logFates(t, "in this outage", all)
	return all
}

func machinesWith(disks map[int]keptOffsets, partition int, offset int64) (all []int) {
	for machine, offsets := range disks {
		if offsets[partition][offset] {
			all = append(all, machine)
		}
	}
	return all
}

func newKeptOffsets() (k keptOffsets) {
	for p := range k {
		k[p] = map[int64]bool{}
	}
	return k
}

// readDisks returns the offsets below its own checkpoint that each machine has in whole batches.
func (o *plannedOutage) readDisks(t *testing.T) map[int]keptOffsets {
	const script = `cd %s; awk '$1 == "%s" { print $2, $3 }' replication-offset-checkpoint | while read -r p end; do
  for f in "%[2]s-$p"/*.log; do if [ -s "$f" ]; then echo "$p $end $(base64 -w 0 "$f")"; fi; done
done`
	const lengthEnd = 12 // the length of a batch excludes its offset and the length itself
	disks := map[int]keptOffsets{}
	for _, machine := range o.plan.starts {
		disks[machine] = newKeptOffsets()
		for line := range strings.Lines(on(t, o.machine(machine), fmt.Sprintf(script, brokerDir, o.topic))) {
			var partition int
			var checkpoint int64
			var encoded string
			if _, err := fmt.Sscan(line, &partition, &checkpoint, &encoded); err != nil {
				t.Fatalf("%q: %v", line, err)
			}
			segment, err := base64.StdEncoding.DecodeString(encoded)
			if err != nil {
				t.Fatal(err)
			}
			var batch kmsg.RecordBatch
			for batch.ReadFrom(segment) == nil {
				end := min(checkpoint, batch.FirstOffset+int64(batch.LastOffsetDelta)+1)
				for offset := batch.FirstOffset; offset < end; offset++ {
					disks[machine][partition][offset] = true
				}
				segment = segment[lengthEnd+batch.Length:]
			}
		}
	}
	return disks
}

// takeSaved returns the offsets in the brokers' saved files, and deletes the files.
func (o *plannedOutage) takeSaved(t *testing.T) keptOffsets {
	saved := newKeptOffsets()
	for _, m := range o.machines {
		for line := range strings.Lines(on(t, m, listSavedRecords+" | xargs -r gzip -dc; rm -f "+savedRecordFiles)) {
			var record struct {
				Topic, Value string
				Partition    int
				Offset       int64
			}
			err := json.Unmarshal([]byte(line), &record)
			if err != nil || record.Topic != o.topic || o.acked[record.Partition][record.Offset] != record.Value {
				t.Fatalf("%s: got the saved record %s (%v), want an acknowledged one", m.Name, line, err)
			}
			saved[record.Partition][record.Offset] = true
		}
	}
	return saved
}

// lastLogged returns the time of the last line that matches a pattern in a broker's journal.
func (o *plannedOutage) lastLogged(t *testing.T, machine int, pattern string) time.Time {
	var seconds float64
	line := on(t, o.machine(machine), brokerJournal+" --output=short-unix | grep -E '"+pattern+"' | tail -n 1")
	if _, err := fmt.Sscan(line, &seconds); err != nil {
		t.Fatalf("machine %d: got %q, want the time of %q: %v", machine, line, pattern, err)
	}
	return time.UnixMilli(int64(seconds * 1000))
}

// watchLeaders sets led until the returned function is called.
func (o *plannedOutage) watchLeaders(t *testing.T) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	config := *o.config
	config.Metadata.Retry.Max = 0
	var wg sync.WaitGroup
	wg.Go(func() {
		for slices.ContainsFunc(o.led[:], time.Time.IsZero) && pace(ctx, 250*time.Millisecond) {
			client, err := sarama.NewClient(o.brokers, &config)
			if err != nil {
				continue
			}
			for p, since := range o.led {
				if !since.IsZero() {
					continue
				}
				if _, err := client.GetOffset(o.topic, int32(p), sarama.OffsetOldest); err == nil {
					o.led[p] = time.Now()
				}
			}
			client.Close()
		}
	})
	return func() {
		cancel()
		wg.Wait()
	}
}
