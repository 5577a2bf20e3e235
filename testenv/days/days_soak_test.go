//go:build soak

package days

import (
	"context"
	"errors"
	"flag"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/testenv"
)

var (
	seed  = flag.Uint64("seed", 1, "the seed; an even one sets requireConfirmation")
	steps = flag.Int("steps", 100, "the number of steps before the final rolling restart")
)

const (
	// maxFaults ends a day on a cluster that is damaged beyond use.
	maxFaults = 12
	// fullCheckInterval is the number of actions between the slower checks on a day with the Pulumi CLI, whose updates take longer.
	fullCheckInterval = 15
	// firstRetentionCheck is how long after its start a broker first applies retention, plus one check interval.
	firstRetentionCheck = 33 * time.Second
)

func TestDays_KRaft_Soak(t *testing.T)     { runDay(t, declaration{}) }
func TestDays_ZooKeeper_Soak(t *testing.T) { runDay(t, declaration{zookeeper: true}) }
func TestDays_Pulumi_Soak(t *testing.T)    { runDay(t, declaration{resource: "events"}) }

func runDay(t *testing.T, first declaration) {
	d := beginDay(t, first)
	defer d.summarize()
	if d.usesPulumi() {
		d.shareTopics()
		d.endangerTopic()
	}
	for n := 1; d.steps < *steps && d.faults < maxFaults; n++ {
		checks := "--skip console" // that check starts two JVMs
		if d.usesPulumi() && n%fullCheckInterval != 0 {
			checks = "--only machines,brokers,partitions,topics"
		}
		d.act()
		d.restoreHealth(checks)
	}
	d.perform(step{line: "ops roll --yes " + gateTimeout, routine: true})
	time.Sleep(firstRetentionCheck) // the absence of a deletion is no event
	d.perform(step{line: "ops status"})
	d.restoreHealth("")
}

func beginDay(t *testing.T, first declaration) *day {
	p := project{dir: t.TempDir()}
	err := p.link(map[string]string{"bin": *programs})
	if first.resource == "" {
		err = errors.Join(err, p.link(map[string]string{"infra": "../../infra", "Pulumi.yaml": "../../Pulumi.yaml"}))
	} else {
		err = errors.Join(err, p.useProgram())
	}
	if err != nil {
		t.Fatal(err)
	}
	sweep := func() {
		if _, err := testenv.Sweep(context.WithoutCancel(t.Context()), stack); err != nil {
			t.Error(err)
		}
	}
	sweep()
	t.Cleanup(sweep)
	d := &day{
		t: t, random: rand.New(rand.NewPCG(*seed, 0)), project: p, owned: newOwnership(first.resource),
		application: application{declaration{topics: map[string]topic{}}, newOwnership("")},
		facts:       facts{}, records: records{}, maintenance: map[int]bool{}, accepted: map[string]int{}, refused: map[string]int{},
	}
	first.strict, first.fileValue, first.topics = *seed%2 == 0, "1000", map[string]topic{}
	if d.declare(first); d.usesPulumi() {
		d.must("pulumi stack init" + inApplication)
		d.must("pulumi config set weir:bootstrapServers " + strings.Join(bootstrap(1, 2, 3, 4), ",") + inApplication)
		d.must("pulumi stack init " + stack)
		d.must(pulumiUp + " --skip-preview")
	} else {
		d.must("ops up --yes")
	}
	d.declared.applyTo(d.facts)
	return d
}

// shareTopics lets each stack adopt and remove a topic of the other, so that every seed covers that.
func (d *day) shareTopics() {
	t := topic{partitions: 1, replicas: 3, config: map[string]string{}, deleteData: true}
	update := func(topics map[string]topic) {
		next := d.declared
		next.topics = topics
		d.declare(next.clone())
		d.perform(step{line: pulumiUp + " --skip-preview", effect: next.applyTo, routine: true})
	}
	update(map[string]topic{"orders": t})
	d.application.declared.topics = map[string]topic{"orders": t, "clicks": t}
	d.updateApplication("up")
	update(map[string]topic{"orders": t, "clicks": t})
	update(map[string]topic{"orders": t})
	clear(d.application.declared.topics)
	d.deleteKept(d.updateApplication("destroy"), "orders")
	update(d.declared.topics)
	d.importTopic("orders")
	d.application.declared.topics["orders"] = t
	d.updateApplication("up")
}

// endangerTopic recreates a topic that the application owns. The application then tries to expire the new topic's records, and to delete it.
func (d *day) endangerTopic() {
	const name = "orders"
	d.perform(step{line: "ops topic delete " + name + " --allow-declared --yes", routine: true, effect: func(f facts) { f.deleteTopic(name) }})
	d.perform(step{line: pulumiUp + " --skip-preview", effect: d.declared.applyTo, routine: true})
	d.must(`echo '{"orders": {"name": "orders", "partitions": 1, "replicationFactor": 3, "deleteData": true, "config": {"retention.ms": "1000"}}}' >topics.json`)
	r := d.perform(step{line: pulumiUp + " --skip-preview --refresh=false" + inApplication})
	if r.code == 0 || !strings.Contains(r.output, "WEIR_EXPIRE_RECORDS="+name) {
		d.fault(r, "got exit code %d for a shorter retention of another stack's topic, want a refusal that names WEIR_EXPIRE_RECORDS", r.code)
	}
	clear(d.application.declared.topics)
	d.updateApplication("destroy")
}

// summarize logs the number of steps by command and, after a failure, the day as a script.
func (d *day) summarize() {
	d.t.Logf("seed %d: %d steps, %d faults", *seed, d.steps, d.faults)
	commands := maps.Clone(d.accepted)
	maps.Copy(commands, d.refused)
	for _, command := range slices.Sorted(maps.Keys(commands)) {
		d.t.Logf("  %-28s %3d succeeded, %3d failed or were refused", command, d.accepted[command], d.refused[command])
	}
	if d.t.Failed() {
		d.t.Logf("repeat it with: go test -tags soak -v -timeout 0 ./testenv/days -run %s -seed %d -steps %d\n"+
			"#!/bin/bash\n# After each command, the test wrote a record with a timestamp %s in the past to every partition.\nexport PULUMI_STACK=%s B=%s\n%s\n%s",
			d.t.Name(), *seed, *steps, recordAge, stack, strings.Join(bootstrap(1, 2, 3, 4), ","), d.declared.shellFunction(), strings.Join(d.script, "\n"))
	}
}
