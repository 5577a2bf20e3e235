package popularity

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/cluster"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
	"weir/jobs/program"
)

const clientID = "weir-popularity"

// Settings holds the calculator's command-line settings.
type Settings struct {
	Brokers         []string
	Version         cluster.Version
	Topic, Group    string
	SnapshotTopic   string
	DeadLetterTopic string
	StateDir        string
	// Store is a postgres:// URL, or empty to keep the state in StateDir.
	Store string
	// Instance identifies this process among the instances that share a database.
	Instance string
	Interval time.Duration
	// SnapshotInterval is the minimum time between two publications of changed pages.
	SnapshotInterval time.Duration
	Top              int
	// Window is the span of event time that the ranking covers, ending at the latest event. Zero means all
	// time.
	Window  time.Duration
	Keep    Keep
	Weights behavior.Weights
	// Views holds the settings of the views that are served over HTTP.
	Views          view.Settings
	MetricsAddress string
	// SparkTopic is the topic to which a Spark job publishes its results for the same input topic. It is
	// optional.
	SparkTopic string
	// HTTPAddress is an optional second address on which the web page is served.
	HTTPAddress string
	// HTTPAccess is the access mode for HTTPAddress: "public" or "token". It may be empty for a loopback
	// address.
	HTTPAccess    string
	HTTPTokenFile string
	// PageLink builds the URLs of ranked pages. Frames lists the origins that may embed the ranking in a frame.
	PageLink web.Link
	Frames   string
	// Rebuild discards the existing state and recounts from the start of the log.
	Rebuild bool
}

// flags registers the command-line flags. The returned function parses and validates their values and returns
// the first error.
func (s *Settings) flags(f *program.Flags) (check func() error) {
	bootstrap := f.String("bootstrap-server", "127.0.0.1:9092", "brokers to start from, `host:port,...`")
	version := f.String("kafka-version", "", "the brokers' `version`, where they do not tell it: before 0.10, such as 0.8.2.1")
	weights := f.String("weights", behavior.Article().String(), "what a click, a minute and a like count")
	f.StringVar(&s.Topic, "topic", "user-behavior-topic", "topic to count")
	f.StringVar(&s.StateDir, "state-dir", "popularity-state", "`directory` of the state; keep it between runs")
	f.StringVar(&s.Store, "store", "", "keep the state in PostgreSQL instead, where several instances share the partitions: `postgres://...`")
	f.StringVar(&s.Instance, "instance", "", "with --store: this instance's name (default: host name and a random number)")
	f.DurationVar(&s.Interval, "interval", 2*time.Second, "how often to commit, print and publish")
	f.DurationVar(&s.SnapshotInterval, "snapshot-interval", 0, "how often at most to publish the pages that changed, first after so long (default: every interval)")
	f.IntVar(&s.Top, "top", 10, "how many pages to print")
	f.DurationVar(&s.Window, "window", 0, "print the top of the last so much event time (default: of all time)")
	f.DurationVar(&s.Keep.Minutes, "keep-minutes", 2*time.Hour, "how long to keep sums by minute of event time; 0 for not at all")
	f.DurationVar(&s.Keep.Hours, "keep-hours", 48*time.Hour, "how long to keep sums by hour of event time; 0 for not at all")
	zone := f.String("time-zone", "UTC", "`zone` whose midnight begins a day in the view today, such as Asia/Shanghai")
	f.DurationVar(&s.Views.HalfLife, "half-life", 6*time.Hour, "after how long a visit counts half in the view half-life: whole hours")
	f.StringVar(&s.Group, "group", "user-behavior-topic-message-consumer-group", "consumer group in which offsets are mirrored for tools that show lag")
	f.StringVar(&s.SnapshotTopic, "snapshot-topic", "", "compacted topic for snapshots (default <topic>.popularity)")
	f.StringVar(&s.DeadLetterTopic, "dead-letter-topic", "", "topic for records that are no messages (default <topic>.dead-letter)")
	f.StringVar(&s.MetricsAddress, "metrics-address", "127.0.0.1:9402", "serve /metrics and /healthy on `host:port`; on this machine's own address, the popular pages as well (/)")
	f.StringVar(&s.SparkTopic, "spark-topic", "", "the snapshot `topic` of a job on Spark that counts the same topic, whose most popular pages are the view spark")
	f.StringVar(&s.HTTPAddress, "http-address", "", "show the popular pages on `host:port` too, which other machines may reach")
	f.StringVar(&s.HTTPAccess, "http-access", "", "who may look there: `public` is everybody, token those with a link or a token")
	f.StringVar(&s.HTTPTokenFile, "http-token-file", "http-token", "`file` with the token, made where it is missing; $"+TokenVariable+" comes first")
	link := f.String("page-link", "", "the address of a page, for links to it: `pattern` such as https://forum.example/read?id={page}")
	frames := f.String("embed-in", "", "which sites may show /embed in a frame: `origins` such as https://forum.example, separated by spaces")
	f.BoolVar(&s.Rebuild, "rebuild", false, "recount from the start of the log, and set an existing state aside; for one run by hand, not for a unit file")
	return func() error {
		if err := s.read(*bootstrap, *version, *weights); err != nil {
			return err
		}
		return errors.Join(s.readViews(*zone), s.readLinks(*link, *frames))
	}
}

func (s *Settings) read(bootstrap, version, weights string) (err error) {
	var ok bool
	if s.Brokers, ok = cluster.Brokers(bootstrap); !ok {
		return fmt.Errorf("--bootstrap-server %q: want host:port, several separated by commas", bootstrap)
	}
	if s.Version, err = cluster.ParseVersion(version); err != nil {
		return fmt.Errorf("--kafka-version %w", err)
	}
	if s.Weights, err = behavior.ParseWeights(weights); err != nil {
		return fmt.Errorf("--weights: %w", err)
	}
	if s.SnapshotTopic == "" {
		s.SnapshotTopic = s.Topic + ".popularity"
	}
	if s.DeadLetterTopic == "" {
		s.DeadLetterTopic = s.Topic + ".dead-letter"
	}
	return s.check()
}

// maxHalfLife is the largest allowed half-life. It requires 80 days of hourly totals.
const maxHalfLife = 240 * time.Hour

func (s *Settings) readViews(zone string) (err error) {
	if s.Views.Zone, err = time.LoadLocation(zone); err != nil {
		return fmt.Errorf("--time-zone %q: want one such as Asia/Shanghai or UTC", zone)
	}
	if l := s.Views.HalfLife; l < time.Hour || l > maxHalfLife || l%time.Hour != 0 {
		return fmt.Errorf("--half-life %s: want whole hours, 1 to %d", l, maxHalfLife/time.Hour)
	}
	if s.Keep.Hours > 0 && s.Views.SplitsUTCHour(time.Now()) {
		s.Keep.Quarters = view.LongestDay
	}
	return nil
}

func (s *Settings) readLinks(link, frames string) (err error) {
	if s.PageLink, err = web.ParseLink(link); err != nil {
		return fmt.Errorf("--page-link %q: %w", link, err)
	}
	if s.Frames, err = web.ParseFrames(frames); err != nil {
		return fmt.Errorf("--embed-in %q: %w", frames, err)
	}
	return nil
}

func (s *Settings) check() error {
	const minInterval = 10 * time.Millisecond // a synced commit takes a few milliseconds
	switch {
	case s.Topic == "" || s.Group == "" || s.StateDir == "":
		return errors.New("--topic, --group and --state-dir: want a name each")
	case s.Store != "" && !strings.HasPrefix(s.Store, "postgres://") && !strings.HasPrefix(s.Store, "postgresql://"):
		return errors.New("--store: want postgres://user@host/database, or nothing and --state-dir")
	case s.SnapshotTopic == s.Topic || s.DeadLetterTopic == s.Topic || s.SnapshotTopic == s.DeadLetterTopic:
		return errors.New("--topic, --snapshot-topic and --dead-letter-topic: want three different topics")
	case s.Interval < minInterval:
		return fmt.Errorf("--interval %s: want at least %s", s.Interval, minInterval)
	case s.Top < 1:
		return fmt.Errorf("--top %d: want at least 1", s.Top)
	}
	return errors.Join(s.Keep.check(s.Window), s.checkHTTP())
}

// stateLocation returns the state directory or the database URL, with the password redacted.
func (s *Settings) stateLocation() string {
	if s.Store == "" {
		return s.StateDir
	}
	if u, err := url.Parse(s.Store); err == nil && u.Scheme != "" {
		u.RawQuery = "" // libpq also accepts password and sslpassword as parameters
		return u.Redacted()
	}
	return "in PostgreSQL"
}

// requiredTopics returns the topics that must exist before the calculator can start.
func (s *Settings) requiredTopics() []cluster.RequiredTopic {
	const compacted = "--partitions 1 --replication-factor 3 --config cleanup.policy=compact"
	return []cluster.RequiredTopic{
		{Topic: s.Topic, Options: "--partitions 3 --replication-factor 3"},
		{Topic: s.SnapshotTopic, Options: compacted},
		{Topic: s.DeadLetterTopic, Options: compacted},
	}
}
