package days

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// facts describe a cluster apart from its records. A missing key is a topic that does not exist or a setting that is unset.
//
//	topic/NAME/partitions, topic/NAME/replicas, topic/NAME/config/SETTING
//	broker/all/SETTING, broker/ID/SETTING, broker/file/SETTING
//	group/GROUP/TOPIC/PARTITION
type facts map[string]string

func key(parts ...any) string {
	var words []string
	for _, p := range parts {
		words = append(words, fmt.Sprint(p))
	}
	return strings.Join(words, "/")
}

func (f facts) number(parts ...any) int {
	n, _ := strconv.Atoi(f[key(parts...)]) // 0 if it is missing
	return n
}

// topic is the definition of a topic.
type topic struct {
	partitions, replicas int
	config               map[string]string
	// deleteData is the key of the same name in the stack file.
	deleteData bool
}

func (f facts) topic(name string) (t topic, exists bool) {
	t = topic{partitions: f.number("topic", name, "partitions"), replicas: f.number("topic", name, "replicas"), config: map[string]string{}}
	for k, value := range f {
		if setting, ok := strings.CutPrefix(k, key("topic", name, "config/")); ok {
			t.config[setting] = value
		}
	}
	return t, t.partitions > 0
}

func (f facts) setTopic(name string, t topic) {
	f.remove("topic", name)
	f[key("topic", name, "partitions")], f[key("topic", name, "replicas")] = strconv.Itoa(t.partitions), strconv.Itoa(t.replicas)
	for setting, value := range t.config {
		f[key("topic", name, "config", setting)] = value
	}
}

// deleteTopic also removes the groups' offsets for the topic, like Kafka.
func (f facts) deleteTopic(name string) {
	f.remove("topic", name)
	for _, group := range groupNames {
		f.remove("group", group, name)
	}
}

func (f facts) without(topics []string) facts {
	f = maps.Clone(f)
	for _, name := range topics {
		f.deleteTopic(name)
	}
	return f
}

func (f facts) remove(parents ...any) {
	maps.DeleteFunc(f, func(k, _ string) bool { return strings.HasPrefix(k, key(parents...)+"/") })
}

// set sets a fact, or removes it if the value is empty.
func (f facts) set(value string, parts ...any) {
	if f[key(parts...)] = value; value == "" {
		delete(f, key(parts...))
	}
}

// differences lists the facts that have the value of none of the allowed outcomes. It ignores extra offsets of a group.
func (f facts) differences(allowed ...facts) (all []string) {
	keys := maps.Clone(f)
	for _, a := range allowed {
		maps.Copy(keys, a)
	}
	for _, k := range slices.Sorted(maps.Keys(keys)) {
		matches := func(a facts) bool { return a[k] == f[k] || a[k] == "" && strings.HasPrefix(k, "group/") }
		if !slices.ContainsFunc(allowed, matches) {
			all = append(all, fmt.Sprintf("%s is %s, want %s", k, cmp.Or(f[k], "unset"), cmp.Or(allowed[0][k], "unset")))
		}
	}
	return all
}

// partlyApplied returns the outcome of an update that stopped between two brokers. That is after, but with the observed
// fileSetting, provided that each broker has a value from before or after.
func (f facts) partlyApplied(before, after facts) facts {
	k := key("broker", "file", fileSetting)
	known := append(brokerValues(before[k]), brokerValues(after[k])...)
	outcome := maps.Clone(after)
	if !slices.ContainsFunc(brokerValues(f[k]), func(value string) bool { return !slices.Contains(known, value) }) {
		outcome[k] = f[k]
	}
	return outcome
}

// brokerValues returns the values in a result of [agreed].
func brokerValues(fact string) (values []string) {
	for part := range strings.SplitSeq(fact, ", ") {
		value, _, _ := strings.Cut(part, " on broker ")
		values = append(values, value)
	}
	return values
}

// recordAge is the age of every record's timestamp. It is within Kafka's default retention, and a short one takes effect immediately.
const recordAge = 48 * time.Hour

// exposure states which records of a topic Kafka may delete.
type exposure int

const (
	kept        exposure = iota
	compactable          // those that have a successor with the same key
	expirable            // all
)

// exposure interprets the settings that the actions draw.
func (f facts) exposure(name string) exposure {
	t, _ := f.topic(name)
	short := func(ms string) bool {
		n, err := strconv.ParseInt(ms, 10, 64)
		return err == nil && n >= 0 && n < recordAge.Milliseconds()
	}
	policy := cmp.Or(t.config["cleanup.policy"], "delete")
	switch {
	case strings.Contains(policy, "delete") && (short(cmp.Or(t.config["retention.ms"], f["broker/all/log.retention.ms"])) || t.config["retention.bytes"] == "1"):
		return expirable
	case strings.Contains(policy, "compact") && t.config["min.cleanable.dirty.ratio"] != "1" && short(cmp.Or(t.config["min.compaction.lag.ms"], "0")):
		return compactable
	}
	return kept
}

type partition struct {
	topic string
	id    int32
}

// record is an acknowledged record. Its value is represented by a checksum.
type record struct {
	offset   int64
	key      string
	checksum uint32
	// exposure is the highest one that the record was written under, or that was announced since.
	exposure exposure
}

// records holds each partition's records in offset order.
type records map[partition][]record

// expose raises the exposure of a topic's records, and returns the number of records that this puts at risk.
func (r records) expose(name string, e exposure) (raised int) {
	for p, all := range r {
		for i := range all {
			if p.topic == name && all[i].exposure < e {
				all[i].exposure = e
				raised++
			}
		}
	}
	return raised
}

// reconcile returns the written records that were read back, and the offsets of the others that Kafka had to keep.
func reconcile(written, read []record) (remaining []record, lost []int64) {
	byOffset, newest := map[int64]record{}, map[string]int64{}
	for _, r := range read {
		byOffset[r.offset], newest[r.key] = r, r.offset
	}
	for _, w := range written {
		r, found := byOffset[w.offset]
		switch {
		case found && r.key == w.key && r.checksum == w.checksum:
			remaining = append(remaining, w)
		case found, w.exposure == kept, w.exposure == compactable && newest[w.key] <= w.offset:
			lost = append(lost, w.offset)
		}
	}
	return remaining, lost
}

func TestReconcile_ReportsRecordsThatKafkaHadToKeep(t *testing.T) {
	read := []record{{offset: 5, key: "a", checksum: 1}}
	for name, c := range map[string]struct {
		written record
		lost    bool
	}{
		"read back":              {record{5, "a", 1, kept}, false},
		"missing":                {record{4, "a", 1, kept}, true},
		"overwritten":            {record{5, "a", 2, expirable}, true},
		"expired":                {record{4, "b", 1, expirable}, false},
		"compacted":              {record{4, "a", 1, compactable}, false},
		"last record of its key": {record{4, "b", 1, compactable}, true},
	} {
		if _, lost := reconcile([]record{c.written}, read); len(lost) > 0 != c.lost {
			t.Errorf("%s: lost offsets %v, want a loss: %t", name, lost, c.lost)
		}
	}
}

func TestDifferences_AcceptAnyAllowedOutcome(t *testing.T) {
	before, after := facts{"topic/a/partitions": "1", "group/g/a/0": "7"}, facts{"topic/a/partitions": "2", "group/g/a/0": "7"}
	observed := facts{"topic/a/partitions": "1", "topic/a/config/retention.ms": "1", "group/other/a/0": "3"}
	want := []string{"group/g/a/0 is unset, want 7", "topic/a/config/retention.ms is 1, want unset"}
	if got := observed.differences(after, before); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPartlyApplied_AcceptsOnlyOldAndNewValues(t *testing.T) {
	k := key("broker", "file", fileSetting)
	for second, want := range map[string]int{"1000": 0, "2000": 0, "3000": 1, "": 1} {
		observed := facts{k: agreed("broker", map[int32]string{1: "2000", 2: second})}
		if got := observed.differences(observed.partlyApplied(facts{k: "1000"}, facts{k: "2000"})); len(got) != want {
			t.Errorf("%s: got the differences %q, want %d", observed[k], got, want)
		}
	}
}
