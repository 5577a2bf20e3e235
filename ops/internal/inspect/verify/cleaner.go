package verify

import (
	"context"
	_ "embed"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/inventory"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/message/phrase"
	"weir/provision/monitoring"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/reply"
)

// Cleaner is the check of the log cleaners. It can take seconds to search a journal.
const Cleaner = "cleaner"

const (
	// cleanerLimit allows for an unreachable machine (7 s), and then for the metrics and the journals of the others.
	cleanerLimit = 16 * time.Second
	// journalSearchLimit bounds the search of a journal, which can hold gigabytes and has no index for text.
	journalSearchLimit = 3 * time.Second
	// maxCleanerBytes allows for thousands of uncleanable partitions.
	maxCleanerBytes = 1 << 20

	cleanerThreadsSetting = "log.cleaner.threads"
	cleanerEnableSetting  = "log.cleaner.enable"
	cleanerRunbook        = "docs/runbooks.md#the-log-cleaner-has-failed"
)

//go:embed cleaner.sh
var cleanerScript string

// cleanerState is the observed state of a broker's log cleaner.
type cleanerState struct {
	// threads is the number of running cleaner threads, or -1 if it is unknown. configured is the expected number.
	threads, configured int
	// uncleanable lists the partitions that the journal reports, and counted is their number according to the metrics.
	uncleanable []string
	counted     int
	// complete is true if the broker has metrics, or if the search reached its start in the journal.
	complete bool
}

// checkCleaner passes if every broker runs all of its log cleaner threads, and has marked no partition as uncleanable.
// Without the broker's metrics, it searches the journal for such partitions, and warns if it cannot cover the time since
// the broker started.
func checkCleaner(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("inspecting the log cleaners")
	brokers := brokerMachines(c.cluster)
	reported := map[string]pending[cleanerState]{}
	for _, name := range brokers {
		reported[name] = inBackground(func() (cleanerState, error) { return c.queryCleaner(ctx, c.machine(name)) })
	}
	states, err := c.states(ctx, time.Time{})
	if err != nil {
		return
	}
	r.addMachines(brokers...)
	states = slices.DeleteFunc(slices.Clone(states), func(m status.Machine) bool { return !slices.Contains(brokers, m.Name) })
	found, errs := parallel.Try(states, func(m status.Machine) (cleanerState, error) {
		return c.inspectCleaner(ctx, m, reported[m.Name])
	})
	threads := 0
	for i, m := range states {
		if errs[i] != nil {
			r.fail(uncheckedBroker(m.Name, "the log cleaner", errs[i]))
			continue
		}
		threads += found[i].threads
		found[i].evaluate(m.Name, r)
	}
	r.summarize("%s running, no uncleanable partition found", phrase.Count(threads, "thread"))
}

// queryCleaner returns the state of a broker's cleaner, according to its settings and metrics.
func (c *checker) queryCleaner(ctx context.Context, m inventory.Machine) (s cleanerState, err error) {
	if s.configured, err = c.configuredCleaners(ctx, m.Name); err != nil {
		return s, err
	}
	s.complete = s.configured == 0
	if !s.complete && len(c.cluster.Watchers) > 0 {
		s.counted, s.complete = monitoring.UncleanablePartitions(ctx, c.On(m.Name), m.Address)
	}
	return s, nil
}

// inspectCleaner waits for the broker first, because it responds only after it has started its cleaner.
func (c *checker) inspectCleaner(
	ctx context.Context, m status.Machine, reported pending[cleanerState],
) (cleanerState, error) {
	if m.Err != nil {
		return cleanerState{}, m.Err
	}
	s, err := reported()
	if err != nil || s.configured == 0 {
		return s, err
	}
	search := c.scaled(journalSearchLimit)
	if s.complete && s.counted == 0 {
		search = 0
	}
	service, _ := m.Service(inventory.KafkaService)
	out, err := c.Run(ctx, m.Name, remote.Script{
		Step: "inspect the log cleaner", Root: true, Limit: maxCleanerBytes,
		Text: cleanerScriptFor(service, c.cluster.Kafka.LogDirs(m.Name), search),
	})
	if err == nil {
		err = s.parse(out.Stdout)
	}
	return s, err
}

// configuredCleaners returns the number of cleaner threads that a broker should run.
func (c *checker) configuredCleaners(ctx context.Context, machine string) (int, error) {
	entries, err := opsconn.WithBroker(ctx, c.Session, machine, func(b *sarama.Broker) ([]*sarama.ConfigEntry, error) {
		return adminapi.SettingsOf(b, adminapi.OneBroker(c.cluster.Kafka.Brokers[machine]), cleanerThreadsSetting, cleanerEnableSetting)
	})
	if err != nil {
		return 0, err
	}
	values := map[string]string{}
	for _, e := range entries {
		values[e.Name] = e.Value
	}
	if strings.EqualFold(values[cleanerEnableSetting], "false") {
		return 0, nil
	}
	threads, err := strconv.Atoi(values[cleanerThreadsSetting])
	if err != nil {
		return 0, fmt.Errorf("invalid %s %.20q", cleanerThreadsSetting, values[cleanerThreadsSetting])
	}
	return threads, nil
}

func cleanerScriptFor(service status.Service, logDirs []string, search time.Duration) string {
	return fmt.Sprintf("pid=%d unit=%s seconds=%d\nset -- %s\n%s", service.PID, remote.Quote(service.Unit), search/time.Second, remote.QuoteAll(logDirs...), cleanerScript)
}

// parse adds the script's output. The line about loaded logs proves that the search reached the broker's start, and the line
// about the cleaner's start proves that the log level shows the cleaner's warnings.
func (s *cleanerState) parse(out []byte) error {
	lines, err := reply.Lines(out, "end")
	s.threads = -1
	for _, line := range lines {
		switch kind, value, _ := strings.Cut(line, "\t"); kind {
		case "threads":
			if n, err := strconv.Atoi(value); err == nil {
				s.threads = n
			}
		case "uncleanable":
			s.uncleanable = append(s.uncleanable, reply.Clip(value))
		}
	}
	s.uncleanable = slices.Compact(slices.Sorted(slices.Values(s.uncleanable)))
	s.complete = s.complete || slices.Contains(lines, "loaded") && slices.Contains(lines, "started")
	return err
}

func (s cleanerState) evaluate(machine string, r *recorder) {
	switch {
	case s.threads < 0:
		r.fail(report.Unsupported(machine, "the log cleaner's threads", "/proc does not show the names of the broker's threads", "run `ops verify --skip "+Cleaner+"`"))
	case s.threads < s.configured:
		r.fail(report.Finding{
			Machine: machine, Found: fmt.Sprintf("the log cleaner has died: %d of %d threads are running", s.threads, s.configured), Expected: "a running log cleaner",
			Next: "restart the broker with `ops roll --only " + remote.Quote(machine) + "` (" + cleanerRunbook + ")",
		})
	}
	switch count := max(s.counted, len(s.uncleanable)); {
	case count > 0:
		found := "the log cleaner has marked " + phrase.Count(count, "partition") + " as uncleanable"
		if named := s.uncleanable; len(named) == count {
			found += ": " + phrase.List(named)
		} else if len(named) > 0 {
			found += ", including " + phrase.List(named)
		}
		r.fail(report.Finding{
			Machine: machine, Found: found, Expected: "compaction of every partition", Persistent: true,
			Next: "find the cause with `ops logs --service kafka " + remote.Quote(machine) + "` (" + cleanerRunbook + ")",
		})
	case !s.complete:
		r.warn(machine + ": an uncleanable partition may be missed, because the broker has no metrics and its journal could not be searched back to its start; on a busy machine, run `ops verify --slow 3` (" + cleanerRunbook + ")")
	}
}
