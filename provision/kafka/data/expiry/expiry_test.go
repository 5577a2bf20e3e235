package expiry_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/kafkatest"
)

const day = 24 * time.Hour

var ages = []time.Duration{30 * day, 10 * day, 3 * day, time.Hour}

func parse(text string) map[string]string {
	all := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		all[name] = value
	}
	return all
}

func summary(all []expiry.Expiry) (text string) {
	for _, e := range all {
		text += fmt.Sprintf("%d/%d", e.Records, e.TotalRecords)
		if e.Unknown != "" {
			text += " unknown"
		}
		if e.Refused != "" {
			text += " always"
		}
		if e.NeedsConsent {
			text += " refused"
		}
	}
	return text
}

func TestTopicChange(t *testing.T) {
	const forever, oneDay, compact = "retention.ms=-1 ", "retention.ms=86400000 ", "cleanup.policy=compact "
	for name, c := range map[string]struct {
		broker, current, applied, declared, want string
		first, strict, leaderless                bool
		skip                                     int // of the oldest records
	}{
		"only the name":                     {first: true, current: compact + forever, want: "2/4 refused"},
		"only the name, recent records":     {first: true, current: forever, skip: 2, want: "0/2 refused"},
		"only the name, empty topic":        {first: true, current: compact, skip: 4},
		"only the name, unlimited default":  {first: true, broker: "log.retention.hours=-1", current: compact},
		"first declaration, written limit":  {first: true, declared: oneDay, want: "3/4"},
		"first declaration, omitted policy": {first: true, current: compact, declared: oneDay, want: "3/4 refused"},
		"first declaration after a restore": {first: true, current: forever, declared: oneDay, want: "3/4 refused"},
		"edit":                              {current: forever, applied: forever, declared: oneDay, want: "3/4"},
		"removed line":                      {current: forever, applied: forever, want: "2/4"},
		"strict edit":                       {strict: true, declared: oneDay, want: "3/4 refused"},
		"strict edit, recent records":       {strict: true, declared: oneDay, skip: 3, want: "0/1"},
		"longer retention":                  {current: oneDay, declared: forever},
		"limit before 1970":                 {current: forever, declared: "retention.ms=9000000000000", want: "0/4"},
		"every record":                      {declared: "retention.ms=1", want: "4/4"},
		"unused limit":                      {current: compact + forever, applied: compact, declared: compact},
		"drift":                             {current: forever, applied: oneDay, declared: oneDay, want: "3/4 refused"},
		"drift, recent records":             {current: forever, skip: 2, want: "0/2"},
		"policy drift, recent records":      {current: compact, skip: 2, want: "0/2 refused"},
		"drift beside an edit":              {current: forever, declared: "retention.bytes=9000", want: "2/4 refused"},
		"drift without a leader":            {current: forever, leaderless: true, want: "0/0 unknown refused"},
		"edit without a leader":             {declared: oneDay, leaderless: true, want: "0/0 unknown"},
		"size":                              {declared: "retention.bytes=300", want: "1/4"},
		"size with tiered storage":          {current: "remote.storage.enable=true", declared: "remote.storage.enable=true retention.bytes=9000", want: "4/4"},
		"compaction":                        {declared: compact, want: "4/4"},
		"compaction lag":                    {current: compact + "min.compaction.lag.ms=9000000000", applied: compact, declared: compact, want: "4/4 refused"},
		"compaction freeze":                 {current: compact + "min.cleanable.dirty.ratio=1", applied: compact, declared: compact, want: "4/4 refused"},
		"freeze by the segment time":        {current: compact + "segment.ms=9000000000", applied: compact, declared: compact, want: "4/4 refused"},
		"new freeze":                        {current: compact, applied: compact, declared: compact + "min.cleanable.dirty.ratio=1", strict: true},
		"written end of a freeze":           {current: compact, applied: compact, declared: compact + "max.compaction.lag.ms=1", want: "4/4"},
		"unset ratio, higher default":       {broker: "log.cleaner.min.cleanable.ratio=1", current: compact + "min.cleanable.dirty.ratio=0.9", applied: compact, declared: compact},
		"ratio without compaction":          {current: "min.cleanable.dirty.ratio=1"},
		"smaller segments":                  {declared: "segment.bytes=2000000", strict: true, want: "2/4 refused"},
		"smaller segments, recent records":  {first: true, current: "segment.bytes=2000000000", skip: 2},
		"tiered storage disabled":           {current: "remote.storage.enable=true", applied: "remote.storage.enable=true", declared: "remote.storage.enable=false", want: "0/4 unknown"},
		"tiered storage drift":              {current: "remote.storage.enable=TRUE", want: "0/4 unknown refused"},
		"tiered storage enabled":            {declared: "remote.storage.enable=true", strict: true},
		"local retention":                   {current: "remote.storage.enable=true", declared: "remote.storage.enable=true local.retention.ms=1", strict: true},
		"unclean elections":                 {declared: "unclean.leader.election.enable=true", strict: true, want: "0/4 unknown refused"},
		"minutes override hours":            {broker: "log.retention.hours=9000 log.retention.minutes=120", current: forever, want: "3/4 refused"},
	} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.StartTopicBroker(t)
			b.Configure(cluster.SettingSources{File: parse(c.broker)})
			b.Put("t", kafkatest.Log{Ages: ages[c.skip:], Leaderless: c.leaderless})
			change := expiry.TopicChange{Current: kafka.Topic{Name: "t", Config: parse(c.current)}, Config: parse(c.declared), Strict: c.strict}
			if !c.first {
				change.Applied = &kafka.Topic{Config: parse(c.applied)}
			}
			if all, err := change.Predict(t.Context(), adminOf(t, b)); err != nil || summary(all) != c.want {
				t.Errorf("got %q (%v), %v; want %q", summary(all), all, err, c.want)
			}
		})
	}
}

// toFile returns a change that replaces the file and reverts all dynamic settings.
func toFile(file string) expiry.BrokerChange {
	return expiry.BrokerChange{
		Brokers: []int32{1}, Applied: map[int32]map[string]string{1: parse("log.retention.hours=168")},
		Edit: func(_ int32, s *cluster.SettingSources) { *s = cluster.SettingSources{File: parse(file)} },
	}
}

func TestBrokerChange(t *testing.T) {
	for name, c := range map[string]struct{ dynamic, topic, file, want string }{
		"unchanged":                           {},
		"edit":                                {file: "log.retention.hours=24", want: "3/4"},
		"overridden by the topic":             {topic: "retention.ms=-1", file: "log.retention.hours=24"},
		"compacted topic":                     {topic: "cleanup.policy=compact", file: "log.retention.hours=24"},
		"drift":                               {dynamic: "log.retention.ms=-1", want: "2/4 refused"},
		"drift and the same limit in minutes": {dynamic: "log.retention.ms=-1", file: "log.retention.minutes=10080", want: "2/4 refused"},
		"policy activates the topic's limit":  {dynamic: "log.cleanup.policy=compact", topic: "retention.bytes=300", file: "log.retention.ms=-1", want: "1/4 refused"},
	} {
		t.Run(name, func(t *testing.T) {
			b := kafkatest.StartTopicBroker(t)
			b.Configure(cluster.SettingSources{ClusterWide: parse(c.dynamic)})
			b.Put("t", kafkatest.Log{Ages: ages, Config: parse(c.topic)})
			planned := toFile(c.file).Predict(t.Context(), adminOf(t, b))
			checked, err := toFile(c.file).PredictOn(t.Context(), adminOf(t, b), 1)
			if err != nil || summary(planned) != c.want || summary(checked) != c.want {
				t.Errorf("got %q and %q, %v; want %q", summary(planned), summary(checked), err, c.want)
			}
		})
	}
}

func TestBrokerChange_Strict(t *testing.T) {
	const offsets, share, compact = "__consumer_offsets", "__share_group_state", "cleanup.policy=compact"
	for name, c := range map[string]struct{ topic, config, running, file, want string }{
		"shorter offset retention":        {topic: offsets, config: compact, file: "offsets.retention.minutes=60", want: "0/4 unknown refused"},
		"longer offset retention":         {topic: offsets, config: compact, file: "offsets.retention.minutes=20000"},
		"offset retention unset":          {topic: offsets, config: compact, running: "offsets.retention.minutes=20000", want: "0/4 unknown refused"},
		"offset retention, another topic": {topic: "t", file: "offsets.retention.minutes=60"},
		"cleaner enabled":                 {topic: "t", config: compact, running: "log.cleaner.enable=false", want: "4/4 refused"},
		"more cleaner threads":            {topic: "t", config: compact, file: "log.cleaner.threads=2"},
		"retention checks resume":         {topic: "t", running: "log.retention.check.interval.ms=9000000000", want: "2/4 refused"},
		"more frequent retention checks":  {topic: "t", file: "log.retention.check.interval.ms=1000"},
		"segments of an internal topic":   {topic: offsets, config: compact, file: "log.roll.hours=1"},
		"size of an internal topic":       {topic: share, config: "retention.ms=-1", file: "log.retention.bytes=9000", want: "0/4 always refused"},
		"exempt internal topic":           {topic: share, config: "retention.bytes=-1", file: "log.retention.bytes=9000"},
		"size that was applied":           {topic: share, running: "log.retention.bytes=9000", file: "log.retention.bytes=9000 log.cleaner.backoff.ms=1 log.roll.hours=1"},
		"inherited compaction":            {topic: offsets, running: "log.cleanup.policy=compact", want: "2/4 always refused"},
	} {
		t.Run(name, func(t *testing.T) {
			b, change := kafkatest.StartTopicBroker(t), toFile(c.file)
			b.Configure(cluster.SettingSources{File: parse(c.running)})
			b.Put(c.topic, kafkatest.Log{Ages: ages, Config: parse(c.config)})
			change.Strict = true
			all := change.Predict(t.Context(), adminOf(t, b))
			if summary(all) != c.want {
				t.Errorf("got %q (%v), want %q", summary(all), all, c.want)
			}
			if err := expiry.ConsentToAll(true).Check(all); (err != nil) != strings.Contains(c.want, "always") {
				t.Errorf("with consent: got %v", err)
			}
		})
	}
}

func TestBrokerChange_StoppedCluster(t *testing.T) {
	for file, want := range map[string]string{"": "", "log.retention.hours=1": "0/0 unknown refused", "offsets.retention.minutes=1": "0/0 unknown refused"} {
		change := toFile(file)
		change.Strict = true
		if got := summary(change.Predict(t.Context(), kafkatest.RefusingAdmin(t, kafka.DefaultVersion))); got != want {
			t.Errorf("%q: got %q, want %q", file, got, want)
		}
	}
}

func TestTopicChange_InheritsPlannedDefaults(t *testing.T) {
	b, current := kafkatest.StartTopicBroker(t), kafka.Topic{Name: "t", Config: parse("retention.ms=-1")}
	b.Put("t", kafkatest.Log{Ages: ages, Config: current.Config})
	brokers := toFile("log.retention.hours=24")
	brokers.Planned = new(expiry.Planned)
	brokers.Predict(t.Context(), adminOf(t, b))
	change := expiry.TopicChange{Current: current, Applied: &current, Planned: brokers.Planned}
	all, err := change.Predict(t.Context(), adminOf(t, b))
	if err != nil || summary(all) != "3/4" {
		t.Errorf("got %v, %v; want 3 of 4 records", all, err)
	}
}

func TestConsent_ErrorHasLinesThatKeepSettings(t *testing.T) {
	b := kafkatest.StartTopicBroker(t)
	b.Put("t", kafkatest.Log{Ages: ages})
	current := kafka.Topic{Name: "t", Config: parse("cleanup.policy=compact,delete retention.ms=-1")}
	all, err := expiry.TopicChange{Current: current}.Predict(t.Context(), adminOf(t, b))
	if err != nil {
		t.Fatal(err)
	}
	const want = `
  it expires up to 2 of 4 records (about 200 B) in topic t, by changing cleanup.policy from compact,delete to delete, retention.ms from -1 to 604800000
  to keep the current settings, put these lines in the config of topic t:
    cleanup.policy: "compact,delete"
    retention.ms: -1
hint: `
	if err := expiry.ConsentToAll(false).Check(all); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	if err := expiry.ConsentToAll(true).Check(all); err != nil {
		t.Errorf("with consent: %v", err)
	}
}

func TestPredictOn_ClusterWideSettingAffectsOtherBrokers(t *testing.T) {
	b := kafkatest.StartTopicBroker(t)
	b.Configure(cluster.SettingSources{ClusterWide: parse("log.retention.ms=-1")})
	b.Put("t", kafkatest.Log{Ages: ages, MovingTo: []int32{2}})
	files := map[int32]map[string]string{1: parse("log.retention.hours=-1"), 2: parse("log.retention.hours=24")}
	change := expiry.BrokerChange{Brokers: []int32{1, 2}, Applied: files, Edit: func(id int32, s *cluster.SettingSources) { *s = cluster.SettingSources{File: files[id]} }}
	if all, err := change.PredictOn(t.Context(), adminOf(t, b), 1); err != nil || summary(all) != "3/4 refused" {
		t.Errorf("got %v, %v; want a refusal for the replica on broker 2", all, err)
	}
}
