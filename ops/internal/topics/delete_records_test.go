package topics

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/ops/internal/topics/topic"
)

func (b realBroker) testRandomDeletions(t *testing.T) {
	const partitions = 5
	random, start := rand.New(rand.NewPCG(*transactionSeed, 1)), time.Now().Add(-24*time.Hour).Truncate(time.Second)
	b.createTopic(t, "clicks", partitions, nil)
	var records []*kgo.Record
	ends := map[int32]int64{}
	for i := range 1000 { // the timestamps are out of order; partition 3 has only old records, and partition 4 has none
		r := &kgo.Record{Topic: "clicks", Partition: random.Int32N(3), Timestamp: start.Add(time.Duration(i+random.IntN(50)) * time.Second)}
		if i < 20 {
			r.Partition = 3
		}
		records = append(records, r)
		ends[r.Partition]++
	}
	noError(t, b.client.ProduceSync(t.Context(), records...).FirstErr())
	for name, at := range map[string]func(int32) int64{"reports": func(int32) int64 { return 10 }, "current": func(p int32) int64 { return ends[p] }} {
		var offsets kadm.Offsets
		for p := range ends {
			offsets.AddOffset("clicks", p, at(p), -1)
		}
		noError(t, b.admin.CommitAllOffsets(t.Context(), name, offsets))
	}

	before := start.Add(time.Duration(300+random.IntN(400)) * time.Second)
	cuts := maps.Clone(ends)
	for _, row := range b.tool(t, "GetOffsetShell", fmt.Sprint("--topic clicks --time ", before.UnixMilli())) {
		fields := strings.Split(row[0], ":")
		p, _ := strconv.Atoi(fields[1])
		cuts[int32(p)], _ = strconv.ParseInt(fields[2], 10, 64)
	}
	total, command := cuts[0]+cuts[1]+cuts[2]+cuts[3], "topic delete-records clicks --before-time "+before.UTC().Format(time.RFC3339)
	var plan topic.Deletion
	b.decode(t, command+" --dry-run", &plan)
	if want := map[string]int64{"reports": total - 40}; plan.Records != total || !maps.Equal(plan.UnreadBy, want) {
		t.Errorf("got %+v, want %d records, unread by %v", plan, total, want)
	}
	b.expect(t, command, "error: no changes were made: deleting records requires --yes-delete-data")
	b.expect(t, command+" --yes", "error: no changes were made")
	b.expect(t, command+" --yes-delete-data --dry-run", "permanently deletes")
	b.expect(t, command+" --yes-delete-data", fmt.Sprintf("deleted %d records of topic clicks", total), fmt.Sprintf("group reports has not read %d of them", total-40))
	b.expect(t, command+" --yes-delete-data", "there are no records to delete")
	cuts[1] += 7
	b.expect(t, fmt.Sprint("topic delete-records clicks -p 1 --yes-delete-data --before-offset ", cuts[1]), "deleted 7 records")
	var want []string
	for p := range int32(partitions) {
		want = append(want, fmt.Sprintf("clicks:%d:%d", p, cuts[p]))
	}
	sameRows(t, "log start offsets", slices.Concat(b.tool(t, "GetOffsetShell", "--topic clicks --time earliest")...), want)
}

func (b realBroker) testRefusedDeletions(t *testing.T) {
	b.createTopic(t, "kept", 2, nil)
	b.createTopic(t, "table", 1, map[string]*string{"cleanup.policy": new("compact")})
	produce(t, b.client, "table", 0, 3)
	produce(t, b.client, "kept", 0, 3)
	produce(t, b.begin(t, "writing"), "kept", 0, 2)
	for args, want := range map[string]string{
		"kept":                                    "at least one of the flags",
		"kept --before-offset 1":                  "topic kept has 2 partitions",
		"kept -p 0 --before-offset=-1":            "--before-offset must not be negative",
		"kept -p 0 --before-offset 6":             "offset 6 is beyond the end of kept-0, which is 5",
		"kept -p 0,1 --before-offset 2":           "offset 2 is beyond the end of kept-1",
		"kept -p 0,2 --before-offset 1":           "topic kept has no partition 2",
		"kept --partition= --before-time 0s":      "invalid argument",
		"kept -p 0 --before-offset 4":             "kept-0 has an open transaction at offset 3",
		"kept --before-time 2999-01-01T00:00:00Z": "--before-time 2999-01-01T00:00:00Z is in the future",
		"table --before-offset 1":                 "cannot delete records of topic table, because its cleanup.policy is compact",
		"__consumer_offsets --before-time 0s":     "cannot delete the records of internal topic",
		"connect-offsets --before-time 0s":        "cannot delete the records of internal topic",
	} {
		b.expect(t, "topic delete-records --yes-delete-data "+args, "error: "+want)
	}
	b.expect(t, "topic delete-records kept --yes-delete-data --before-time 1969-12-31T23:59:59.999Z", "there are no records to delete")
	b.expect(t, "topic describe kept", "0 to 5")

	a, _ := b.app(t)
	s, err := a.Session(t.Context())
	noError(t, err)
	defer s.Close()
	plan, err := topic.PlanDeletion(t.Context(), s, "table", nil, 1, time.Time{})
	noError(t, err)
	b.expect(t, "topic delete table --yes-delete-data", "topic table deleted")
	b.createTopic(t, "table", 1, nil)
	produce(t, b.newClient(t), "table", 0, 3)
	containsAll(t, fmt.Sprint(plan.Apply(t.Context(), s)), "topic table was deleted or recreated")
	b.expect(t, "topic delete table --yes", "topic table deleted")
}
