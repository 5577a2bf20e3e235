package days

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// settleTimeout bounds the wait for a change to reach every broker, and for a new leader's high watermark.
const settleTimeout = 30 * time.Second

// day is one run of the test.
type day struct {
	t       *testing.T
	random  *rand.Rand
	project project
	// declared is the stack file's content.
	declared declaration
	// owned models the state of that stack.
	owned       *ownership
	application application

	// facts and records are the ledger.
	facts   facts
	records records
	// maintenance holds the brokers in maintenance, and whether each has been drained since.
	maintenance map[int]bool

	// observed and ranges come from the last check.
	observed observation
	ranges   map[partition]logRange

	// stopped is the broker that the day has stopped, and moving the topic whose replicas a command is moving.
	stopped int
	moving  string

	steps, faults int
	// accepted and refused count the steps by command.
	accepted, refused map[string]int
	script            []string
}

// A step is a command, or a request of another client.
type step struct {
	// line is the command. If request is set, it is only the equivalent with Kafka's tools.
	line    string
	request func(context.Context, client) error
	// effect changes the facts as the step does if it succeeds. The deletions of an update follow from its [ownership].
	effect func(facts)
	// optional is true if a successful step may skip parts of its effect.
	optional bool
	// routine is true if the step must succeed on a healthy cluster.
	routine bool
}

// perform runs a step, and compares the cluster with the ledger.
func (d *day) perform(s step) result {
	d.script = append(d.script, s.line)
	began := time.Now()
	if s.request == nil {
		return d.conclude(s, d.run(s.line), began)
	}
	if err := d.withClient(s.request); err != nil {
		return d.conclude(s, result{output: err.Error(), code: 1}, began)
	}
	return d.conclude(s, result{}, began)
}

func (d *day) run(line string) result {
	r, err := d.project.run(d.t.Context(), line)
	if err != nil {
		d.t.Fatalf("%s: %v\n%s", line, err, r.output)
	}
	return r
}

// must runs a command that is not a step.
func (d *day) must(line string) {
	d.script = append(d.script, line)
	if r := d.run(line); r.code != 0 {
		d.t.Fatalf("%s: exit code %d\n%s", line, r.code, r.output)
	}
}

func (d *day) conclude(s step, r result, began time.Time) result {
	d.steps++
	d.t.Logf("%d. %s: exit code %d after %.1f s", d.steps, s.line, r.code, time.Since(began).Seconds())
	if r.code == 0 {
		d.accepted[commandOf(s.line)]++
	} else {
		d.refused[commandOf(s.line)]++
		d.t.Logf("    %s", errorLine.FindString(r.output))
	}
	if r.code != 0 && s.routine && d.calm() {
		d.fault(r, "a routine step failed on a healthy cluster")
	}
	if strings.Contains(r.output, "panic:") || strings.Contains(r.output, "%!") {
		d.fault(r, "the output has a stack trace or a formatting error")
	}
	before, assigned := d.facts, d.observed.replicas
	update := d.updateIn(s, r)
	d.checkFacts(s, r, update)
	d.checkOwnership(update, r, before)
	d.checkAnnouncements(s, r, before)
	d.checkPlacement(s, r, assigned)
	d.checkRecords(r)
	d.writeRecords()
	return r
}

var (
	errorLine = regexp.MustCompile(`(?m)^ *error: .*|\A.*\z`)
	// commandWords matches the name of a command, without its arguments.
	commandWords = regexp.MustCompile(`^ops (topic|config|group|maintenance|disk|quorum|stack) \S+|^ops \S+|pulumi \S+|^(kafka|docker)\S*`)
)

func commandOf(line string) string { return commandWords.FindString(strings.TrimPrefix(line, "bin/")) }

func (d *day) calm() bool { return d.stopped == 0 && d.moving == "" && len(d.maintenance) == 0 }

// fault reports a violation. The day continues with the cluster as it is, so that one run can find several.
func (d *day) fault(r result, format string, args ...any) {
	d.faults++
	message := fmt.Sprintf(format, args...)
	d.script = append(d.script, "# FAULT: "+strings.ReplaceAll(message, "\n", "\n# "))
	d.t.Errorf("FAULT after step %d: %s\nthe last output was:\n%s", d.steps, message, r.output)
}

// withClient connects to the brokers that are expected to run.
func (d *day) withClient(use func(context.Context, client) error) error {
	running := slices.DeleteFunc([]int{1, 2, 3, 4}, func(id int) bool { return id == d.stopped })
	return withClient(d.t.Context(), bootstrap(running...), use)
}

// settle repeats a check until it reports no problems or settleTimeout passes, and returns the remaining ones.
func (d *day) settle(check func(context.Context, client) ([]string, error)) (problems []string) {
	for deadline := time.Now().Add(settleTimeout); ; time.Sleep(200 * time.Millisecond) {
		err := d.withClient(func(ctx context.Context, c client) (err error) { problems, err = check(ctx, c); return err })
		late := time.Now().After(deadline)
		if err == nil && (len(problems) == 0 || late) {
			return problems
		}
		if late && time.Since(deadline) > settleTimeout {
			d.t.Fatalf("the client cannot check the cluster after step %d: %v", d.steps, err)
		}
	}
}

// checkFacts checks the settings, replica counts and group positions. A step that failed may have taken effect in part.
func (d *day) checkFacts(s step, r result, update *stackUpdate) {
	after := maps.Clone(d.facts)
	if s.effect != nil {
		s.effect(after)
	}
	certain, possible := update.deletions()
	after = after.without(certain)
	allowed := []facts{after}
	if r.code != 0 || s.optional {
		allowed = []facts{d.facts, after}
	}
	if s.request == nil {
		allowed = append(allowed, withoutNamedSettings(after, r.output))
	}
	allowed = append(allowed, after.without(possible))
	problems := d.settle(func(ctx context.Context, c client) (_ []string, err error) {
		if d.observed, err = c.observe(ctx); err != nil {
			return nil, err
		}
		if slices.Contains(d.observed.brokers, int32(d.stopped)) {
			d.stopped = 0
		}
		if k := key("broker", d.stopped, perBrokerSetting); d.stopped != 0 { // only that broker reports it
			d.observed.facts.set(allowed[0][k], k)
		}
		if r.code != 0 {
			return d.observed.facts.differences(append(allowed, d.observed.facts.partlyApplied(d.facts, after))...), nil
		}
		return d.observed.facts.differences(allowed...), nil
	})
	if len(problems) > 0 {
		d.fault(r, "%s", strings.Join(problems, "\n"))
	}
	d.facts = maps.Clone(d.observed.facts)
	maps.DeleteFunc(d.facts, func(k, _ string) bool { // an offset that outlasts its topic is removed shortly
		parts := strings.Split(k, "/")
		return parts[0] == "group" && (after[k] == "" && allowed[0][k] == "" || d.observed.facts.number("topic", parts[2], "partitions") == 0)
	})
}

// withoutNamedSettings returns the facts without the dynamic broker settings that an output names. An update may revert those.
func withoutNamedSettings(f facts, output string) facts {
	f = maps.Clone(f)
	maps.DeleteFunc(f, func(k, _ string) bool {
		name := k[strings.LastIndex(k, "/")+1:]
		return strings.HasPrefix(k, "broker/") && name != fileSetting && regexp.MustCompile(`(?i)(remove|revert|delete|changing).*`+name).MatchString(output)
	})
	return f
}

// checkAnnouncements checks that the output names every topic that was deleted, or whose records may now expire.
func (d *day) checkAnnouncements(s step, r result, before facts) {
	for _, name := range topicNames {
		announcement, raised := "", 0
		if _, exists := d.facts.topic(name); !exists {
			announcement, raised = `(?i)delet.*\b`+name+`\b|topic `+name+` (deletes|\(including all its records)`, d.records.expose(name, expirable+1)
			maps.DeleteFunc(d.records, func(p partition, _ []record) bool { return p.topic == name })
		} else if e := d.facts.exposure(name); e > before.exposure(name) {
			announcement, raised = `(expire|compact|shortens).*\btopic `+name+`\b`, d.records.expose(name, e)
		} else {
			d.records.expose(name, e) // from expirable to compactable, for records that were written in between
		}
		switch {
		case raised == 0 || s.request != nil:
		case s.ofApplication() && strings.Contains(r.output, "Topic "+name+" deleted"): // weir has warned when deleteData was set
		case commandOf(s.line) == "ops repair":
			d.fault(r, "the repair lets Kafka delete %d records of topic %s, although it promises to delete no data", raised, name)
		case !regexp.MustCompile(announcement).MatchString(r.output):
			d.fault(r, "the step lets Kafka delete %d records of topic %s, and its output does not say so", raised, name)
		}
	}
}

// checkPlacement checks that weir puts no replica on a drained broker in maintenance, unless --to names it.
func (d *day) checkPlacement(s step, r result, before map[partition][]int32) {
	for id, drained := range d.maintenance {
		for p, replicas := range d.observed.replicas {
			added := slices.Contains(replicas, int32(id)) && !slices.Contains(before[p], int32(id))
			if added && drained && s.request == nil && !s.ofApplication() && !strings.Contains(s.line, "--to ") && d.moving == "" {
				d.fault(r, "%s-%d got a replica on broker %d, which is drained and in maintenance", p.topic, p.id, id)
			}
			if added {
				d.maintenance[id], drained = false, false
			}
		}
	}
}

// checkRecords reads all records from every in-sync replica of the partitions that have a leader.
func (d *day) checkRecords(r result) {
	remaining := records{}
	problems := d.settle(func(ctx context.Context, c client) (problems []string, err error) {
		if d.ranges, err = c.ranges(ctx, d.observed.online); err != nil {
			return nil, err
		}
		maps.Copy(remaining, d.records)
		byBroker, err := c.readReplicas(ctx, d.observed.online)
		for id, read := range byBroker {
			for p := range read {
				var lost []int64
				if remaining[p], lost = reconcile(remaining[p], read[p]); len(lost) > 0 {
					problems = append(problems, fmt.Sprintf("%s-%d lost %d of %d records on broker %d, from offset %d", p.topic, p.id, len(lost), len(d.records[p]), id, lost[0]))
				}
			}
		}
		return problems, err
	})
	if maps.Copy(d.records, remaining); len(problems) > 0 {
		d.fault(r, "%s", strings.Join(problems, "\n"))
	}
}

// writeRecords writes a record to every partition that has a leader. Their few keys give compaction something to delete.
func (d *day) writeRecords() {
	var batch []*kgo.Record
	for _, p := range d.observed.online {
		batch = append(batch, d.newRecord(p, fmt.Appendf(nil, "after step %d", d.steps)))
	}
	if err := d.write(batch); err != nil {
		d.t.Logf("    a write failed: %v", err) // verify decides whether the cluster is healthy
	}
}

func (d *day) newRecord(p partition, value []byte) *kgo.Record {
	return &kgo.Record{Topic: p.topic, Partition: p.id, Key: fmt.Append(nil, d.steps%3), Value: value, Timestamp: time.Now().Add(-recordAge)}
}

func (d *day) write(batch []*kgo.Record) error {
	return d.withClient(func(ctx context.Context, c client) error {
		written, err := c.write(ctx, batch)
		for p, all := range written {
			for _, r := range all {
				r.exposure = d.facts.exposure(p.topic)
				d.records[p] = append(d.records[p], r)
			}
			slices.SortFunc(d.records[p], func(a, b record) int { return cmp.Compare(a.offset, b.offset) })
		}
		return err
	})
}
