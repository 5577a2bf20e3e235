package popularity

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"weir/jobs/behavior"
	"weir/jobs/internal/program"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/request"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
	"weir/jobs/popularity/web"
)

const clientID = "weir-popularity"

// Settings holds the calculator's command-line settings.
type Settings struct {
	Brokers         []string
	Version         kafkaclient.Version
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
	Window    time.Duration
	Retention Retention
	Weights   behavior.Weights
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
	// PageLink builds the URLs of ranked pages. Origins lists the sites that may show the ranking.
	PageLink web.Link
	Origins  web.Origins
	// Rebuild discards the existing state and recounts from the start of the log.
	Rebuild bool
	// FromSnapshots replaces the existing state with the published totals. It takes precedence over Rebuild.
	FromSnapshots bool
	// KeepTotals publishes all totals again. With From, it continues them in a topic that they do not belong to.
	KeepTotals bool
	// From is where Rebuild or KeepTotals starts counting; see [request.ParseFrom].
	From string
	// TakeOver lets a fenced state publish again.
	TakeOver bool
	// Hidden selects the pages that rankings omit.
	Hidden store.Hidden
}

// flags registers the command-line flags. The returned function parses and validates their values and returns
// the first error.
func (s *Settings) flags(f *program.Flags) (check func() error) {
	bootstrap := f.String("bootstrap-server", "127.0.0.1:9092", "bootstrap brokers, as `host:port,...`")
	version := f.String("kafka-version", "", "Kafka `version` of the brokers, such as 0.8.2.1; only required before 0.10")
	weights := f.String("weights", behavior.Article().String(), "comma-separated weights for clicks, minutes and likes")
	f.StringVar(&s.Topic, "topic", "user-behavior-topic", "input topic")
	f.StringVar(&s.StateDir, "state-dir", "popularity-state", "state `directory`; must persist between runs")
	f.StringVar(&s.Store, "store", "", "PostgreSQL `URL` (postgres://...) to store the state in instead of --state-dir; lets multiple instances share the partitions")
	f.StringVar(&s.Instance, "instance", "", "name of this instance when using --store (default: hostname with a random suffix)")
	f.DurationVar(&s.Interval, "interval", 2*time.Second, "how often to commit, print and publish results")
	f.DurationVar(&s.SnapshotInterval, "snapshot-interval", 0, "minimum time between publications of changed pages, and before the first one (default: publish every --interval)")
	f.IntVar(&s.Top, "top", 10, "number of top pages to print")
	f.DurationVar(&s.Window, "window", 0, "rank pages over this trailing window of event time (default: all time)")
	f.DurationVar(&s.Retention.Minutes, "keep-minutes", 2*time.Hour, "retention of per-minute totals, in event time; 0 disables them")
	f.DurationVar(&s.Retention.Hours, "keep-hours", 48*time.Hour, "retention of per-hour totals, in event time; 0 disables them")
	zone := f.String("time-zone", "UTC", "time `zone` for the today view, such as Asia/Shanghai")
	f.DurationVar(&s.Views.HalfLife, "half-life", 6*time.Hour, "age at which a visit's weight is halved in the half-life view; must be a whole number of hours")
	f.StringVar(&s.Group, "group", "user-behavior-topic-message-consumer-group", "consumer group to commit offsets to for lag monitoring")
	f.StringVar(&s.SnapshotTopic, "snapshot-topic", "", "compacted topic for snapshots (default <topic>.popularity)")
	f.StringVar(&s.DeadLetterTopic, "dead-letter-topic", "", "topic for invalid records (default <topic>.dead-letter)")
	f.StringVar(&s.MetricsAddress, "metrics-address", "127.0.0.1:9402", "serve /metrics and /healthy on `host:port`; on a loopback address, also serve the web page at /")
	f.StringVar(&s.SparkTopic, "spark-topic", "", "snapshot `topic` of a Spark job that counts the same input topic; its ranking is served as the spark view")
	f.StringVar(&s.HTTPAddress, "http-address", "", "additional `host:port` on which to serve the web page to other hosts")
	f.StringVar(&s.HTTPAccess, "http-access", "", "access `mode` for --http-address: public (no authentication) or token (requires a token or a sign-in link)")
	f.StringVar(&s.HTTPTokenFile, "http-token-file", request.TokenFile, "access token `file`, created if it does not exist; $"+TokenVariable+" takes precedence")
	link := f.String("page-link", "", "URL `pattern` for links to ranked pages, such as https://forum.example/read?id={page}, or https://forum.example{path} if page ids are URL paths")
	hide := f.String("hide", "", "space-separated `patterns` of pages that are counted but not ranked, such as /admin/*; only * is special")
	frames := f.String("embed-in", "", "space-separated `origins` that may embed /embed in a frame and fetch a "+
		"public ranking, such as https://forum.example")
	f.BoolVar(&s.Rebuild, "rebuild", false, "replace the existing state and recount from the start of the log; for one-off runs only, not for unit files")
	f.BoolVar(&s.FromSnapshots, "from-snapshots", false, "replace the existing state with the totals in the snapshot topic; for one-off runs only")
	f.BoolVar(&s.KeepTotals, "keep-totals", false, "keep the totals and publish them again; with --from, continue them in a new or restored topic; for one-off runs only")
	f.StringVar(&s.From, "from", "", "`position` from which --rebuild or --keep-totals counts: earliest, latest, or a time such as 2026-11-20T08:00:00Z")
	f.BoolVar(&s.TakeOver, "take-over", false, "publish again although another calculator has fenced this one; for one-off runs only")
	return func() (err error) {
		if s.Hidden, err = store.ParseHidden(*hide); err != nil {
			return fmt.Errorf("invalid --hide %q: %w", *hide, err)
		}
		if err := s.read(*bootstrap, *version, *weights); err != nil {
			return err
		}
		return errors.Join(s.readViews(*zone), s.readLinks(*link, *frames))
	}
}

func (s *Settings) read(bootstrap, version, weights string) (err error) {
	var ok bool
	if s.Brokers, ok = kafkaclient.Brokers(bootstrap); !ok {
		return fmt.Errorf("invalid --bootstrap-server %q: expected a comma-separated list of host:port", bootstrap)
	}
	if s.Version, err = kafkaclient.ParseVersion(version); err != nil {
		return fmt.Errorf("--kafka-version: %w", err)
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
		return fmt.Errorf("invalid --time-zone %q: expected an IANA time zone, such as Asia/Shanghai or UTC", zone)
	}
	if l := s.Views.HalfLife; l < time.Hour || l > maxHalfLife || l%time.Hour != 0 {
		return fmt.Errorf("invalid --half-life %s: must be a whole number of hours between 1 and %d", l, maxHalfLife/time.Hour)
	}
	if s.Retention.Hours > 0 && s.Views.SplitsUTCHour(time.Now()) {
		s.Retention.Quarters = view.LongestDay
	}
	return nil
}

func (s *Settings) readLinks(link, frames string) (err error) {
	if s.PageLink, err = web.ParseLink(link); err != nil {
		return fmt.Errorf("invalid --page-link %q: %w", link, err)
	}
	if s.Origins, err = web.ParseOrigins(frames); err != nil {
		return fmt.Errorf("invalid --embed-in %q: %w", frames, err)
	}
	return nil
}

func (s *Settings) check() error {
	const minInterval = 10 * time.Millisecond // a synced commit takes a few milliseconds
	switch {
	case s.Topic == "" || s.Group == "" || s.StateDir == "":
		return errors.New("--topic, --group and --state-dir must not be empty")
	case s.Store != "" && !strings.HasPrefix(s.Store, "postgres://") && !strings.HasPrefix(s.Store, "postgresql://"):
		return errors.New("invalid --store: expected postgres://user@host/database; omit it to use --state-dir")
	case s.SnapshotTopic == s.Topic || s.DeadLetterTopic == s.Topic || s.SnapshotTopic == s.DeadLetterTopic:
		return errors.New("--topic, --snapshot-topic and --dead-letter-topic must all be different")
	case s.Interval < minInterval:
		return fmt.Errorf("invalid --interval %s: must be at least %s", s.Interval, minInterval)
	case s.Top < 1:
		return fmt.Errorf("invalid --top %d: must be at least 1", s.Top)
	case s.KeepTotals && (s.Rebuild || s.FromSnapshots):
		return errors.New("--keep-totals cannot be combined with --rebuild or --from-snapshots")
	case s.From != "" && !s.KeepTotals && !s.Rebuild:
		return errors.New("--from requires --keep-totals or --rebuild")
	}
	if _, err := request.ParseFrom(s.From); err != nil {
		return err
	}
	return errors.Join(s.Retention.check(s.Window), s.checkHTTP())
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
func (s *Settings) requiredTopics() []kafkaclient.RequiredTopic {
	const compacted = "--partitions 1 --replication-factor 3 --config cleanup.policy=compact"
	return []kafkaclient.RequiredTopic{
		{Topic: s.Topic, Options: "--partitions 3 --replication-factor 3"},
		{Topic: s.SnapshotTopic, Options: compacted},
		{Topic: s.DeadLetterTopic, Options: compacted},
	}
}

// addRequests applies the requests in the working directory.
func (s *Settings) addRequests() {
	if from, pending := request.Read(".", request.Rebuild); pending {
		s.Rebuild = true
		s.From = from
	}
	if from, pending := request.Read(".", request.KeepTotals); pending {
		s.KeepTotals = true
		s.From = from
	}
	s.FromSnapshots = s.FromSnapshots || request.Pending(".", request.FromSnapshots)
	s.TakeOver = s.TakeOver || request.Pending(".", request.TakeOver)
}

// clearRequests keeps the requests for a rebuild from being applied again when the calculator starts over.
func (s *Settings) clearRequests() (err error) {
	s.Rebuild = false
	s.FromSnapshots = false
	s.KeepTotals = false
	s.From = ""
	for _, name := range request.Rebuilds() {
		err = errors.Join(err, request.Done(".", name))
	}
	return err
}
