package expiry

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sync"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/phrase"
)

// affected is a topic with the partitions in which a change makes records deletable.
type affected struct {
	name       string
	partitions []partition
	changes    map[string]Setting
	// tiered is true if the brokers report only the local part of the topic's size.
	tiered bool
	// lasting is true if an unwritten change counts even before any record is due, because the user has not chosen the new limit.
	lasting bool
	// adopted is [TopicChange.Adopted].
	adopted bool
	// refusal is set if the change would damage an internal topic.
	refusal error
}

type partition struct {
	cluster.Partition
	all, unwritten cut
}

// affectedBy applies the transition of each replica's broker. The strictest one counts, because any replica can become the leader.
func affectedBy(t kafka.Topic, partitions []cluster.Partition, on func(broker int32) transition) affected {
	a := affected{name: t.Name, changes: map[string]Setting{}, tiered: kafka.IsTrue(t.Config[kafka.TieredTopicKey])}
	for _, p := range partitions {
		one := partition{p, noCut, noCut}
		for _, id := range p.Replicas {
			change := on(id)
			a.refusal = cmp.Or(a.refusal, internaltopic.CheckSettings(t.Name, change.from, change.to))
			if c := change.cut(t.Name); c != noCut {
				one.all, one.unwritten = one.all.union(c), one.unwritten.union(change.unwritten().cut(t.Name))
				a.record(change)
			}
		}
		if one.all != noCut {
			a.partitions = append(a.partitions, one)
		}
	}
	return a
}

// record notes the limits that change, and the other settings whose change deletes data of the topic.
func (a *affected) record(t transition) {
	for _, s := range settings {
		from, to := t.from[s.Name], t.to[s.Name]
		if s.Effect == configdef.Bounds && from != to || t.released(s, a.name) != noCut || a.name == AllTopics && s.KeepsLess(from, to) {
			a.changes[s.Name] = Setting{s.Name, from, to}
			a.lasting = a.lasting || s.Name == cleanupPolicy && !t.written[s.Name]
		}
	}
}

func (a affected) settings() []Setting {
	return slices.SortedFunc(maps.Values(a.changes), func(a, b Setting) int { return cmp.Compare(a.Name, b.Name) })
}

// logs holds the leaders' offsets and sizes, by partition.
type logs struct {
	start, end, sizes map[string]int64
	// firstKept holds, for each age, the first offset that is not older, or -1.
	firstKept map[int64]map[string]int64
	// undated holds the ages that are missing from firstKept because the cluster's time is unknown.
	undated map[int64]bool
}

// measure returns the refusals, and the expiries of the topics that have records or are adopted. If strict is set, written changes need consent too.
func measure(ctx context.Context, admin *cluster.Admin, v cluster.View, strict bool, topics ...affected) (all []Expiry) {
	l := readLogs(ctx, admin, v, topics)
	for _, t := range topics {
		shortens := slices.ContainsFunc(t.partitions, func(p partition) bool { return p.all.shortens })
		if e := l.expiry(t); t.refusal != nil {
			e.NeedsConsent, e.Refused = true, t.refusal.Error()
			all = append(all, e)
		} else if e.Records > 0 || e.Unknown != "" || (e.TotalRecords > 0 || t.adopted) && shortens {
			e.NeedsConsent = e.Unwritten || e.Adopted || strict && (e.Records > 0 || e.Unknown != "")
			all = append(all, e)
		}
	}
	return all
}

func readLogs(ctx context.Context, admin *cluster.Admin, v cluster.View, topics []affected) logs {
	var all []cluster.Partition
	byAge := map[int64][]cluster.Partition{}
	for _, t := range topics {
		for _, p := range t.partitions {
			all = append(all, p.Partition)
			for _, age := range slices.Compact([]int64{p.all.age, p.unwritten.age}) {
				byAge[age] = append(byAge[age], p.Partition)
			}
		}
	}
	offsets := func(of []cluster.Partition, when int64) map[string]int64 {
		ctx, cancel := adminpool.LimitDescribe(ctx)
		defer cancel()
		return admin.LeaderOffsets(ctx, v, of, when)
	}
	l := logs{start: offsets(all, sarama.OffsetOldest), end: offsets(all, sarama.OffsetNewest), sizes: admin.LeaderSizes(ctx, v, all), firstKept: map[int64]map[string]int64{}}
	l.undated = map[int64]bool{}
	readClock := sync.OnceValues(func() (cluster.Clock, error) { return admin.Clock(ctx) })
	for age, of := range byAge {
		switch {
		case age == unlimited || !slices.ContainsFunc(of, l.hasRecords):
			l.firstKept[age] = l.start
		case age == 0 || !admin.Version().Features.Has(kafka.AdminProtocol): // older versions have no record timestamps
			l.firstKept[age] = l.end
		default:
			clock, err := readClock()
			if err != nil {
				l.undated[age] = true
				continue
			}
			// A negative timestamp would have a special meaning.
			l.firstKept[age] = offsets(of, max(0, clock.Latest().UnixMilli()-age))
		}
	}
	return l
}

func (l logs) hasRecords(p cluster.Partition) bool { return l.end[p.String()] > l.start[p.String()] }

func (l logs) expiry(t affected) Expiry {
	e := Expiry{Topic: t.name, Settings: t.settings(), Adopted: t.adopted}
	var unknown []string
	for _, p := range t.partitions {
		name := p.String()
		due, known := l.due(name, p.all, t.tiered)
		unwritten, alsoKnown := l.due(name, p.unwritten, t.tiered)
		if !known || !alsoKnown {
			unknown, e.Unwritten = append(unknown, name), e.Unwritten || p.unwritten != noCut
		} else if total := l.end[name] - l.start[name]; total > 0 {
			e.Records, e.TotalRecords, e.Bytes = e.Records+due, e.TotalRecords+total, e.Bytes+share(l.sizes[name], due, total)
			e.Unwritten = e.Unwritten || unwritten > 0 || t.lasting && p.unwritten.shortens || p.unwritten.uncountable != ""
			if p.all.uncountable != "" {
				e.Uncountable, e.Unknown = true, "weir cannot count the "+p.all.uncountable
			} else if l.undated[p.all.age] && !e.Uncountable {
				e.Unknown = cluster.ErrUnknownTime.Error()
			}
		}
	}
	if len(unknown) > 0 && !e.Uncountable {
		e.Unknown = "no leader reported the offsets of " + phrase.List(unknown)
	}
	return e
}

// due returns the number of a partition's offsets that are beyond a cut. Kafka deletes segments from the start of the log
// until one has a record that is not too old, or the rest is within the size (UnifiedLog.deleteOldSegments).
func (l logs) due(partition string, c cut, tiered bool) (records int64, known bool) {
	start, hasStart := l.start[partition]
	end, hasEnd := l.end[partition]
	kept, hasKept := l.firstKept[c.age][partition]
	if l.undated[c.age] { // any record may be too old
		kept, hasKept = end, true
	}
	size, hasSize := l.sizes[partition]
	if kept < 0 || c.size != unlimited && (tiered || !hasSize) {
		kept = end
	} else if size > c.size {
		kept = max(kept, start+share(end-start, size-c.size, size))
	}
	return max(0, min(kept, end)-start), hasStart && hasEnd && hasKept
}

// share returns n × part ÷ whole, rounded up. The product can exceed 64 bits.
func share(n, part, whole int64) int64 {
	return int64(math.Ceil(float64(n) * float64(part) / float64(whole)))
}
