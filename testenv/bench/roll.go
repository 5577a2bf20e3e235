package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka"
	kafkacluster "weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure/receipt"
)

const (
	// kafkaDefaults undoes the settings with which weir shortens the pauses of a restart.
	kafkaDefaults = "replica.fetch.backoff.ms: 1000, replica.fetch.wait.max.ms: 500"
	// pauseTarget is the target upper bound for the ratio of the producer's latencies with weir to those with Ansible.
	pauseTarget = 0.5
	// rollTail extends the measurement beyond a tool's exit, because its last election can still delay records.
	rollTail = time.Second
	// baselineVariable optionally names a built checkout of another version of weir, whose duration is compared.
	baselineVariable = "WEIR_BENCH_BASELINE"
)

func measureRoll(ctx context.Context, l *lab) (findings, error) {
	return l.measureRolls(ctx, kafka.Newest, kafka.KRaft)
}

func measureZooKeeperRoll(ctx context.Context, l *lab) (findings, error) {
	return l.measureRolls(ctx, kafka.DefaultVersion, kafka.ZooKeeper)
}

// contestant is a tool that restarts the brokers, with its figures.
type contestant struct {
	name                         string
	restart                      func(*roll, context.Context) (time.Duration, error)
	took, pause, p99, endToEnd99 *measurement
	slow                         slowByPhase
}

func newContestant(name string, restart func(*roll, context.Context) (time.Duration, error)) *contestant {
	latency := func(work string) *measurement { return &measurement{work: work + ": " + name, unit: milliseconds} }
	return &contestant{
		name: name, restart: restart, slow: slowByPhase{}, took: timing("Duration: "+name, 0),
		pause: latency("Longest producer pause"), p99: latency("p99 producer latency"), endToEnd99: latency("p99 end-to-end delay"),
	}
}

// heat is a contestant and the cluster that it restarts.
type heat struct {
	setup
	*contestant
}

// setup identifies a cluster by the checkout whose `ops` installs it, and by its additional broker settings.
type setup struct{ checkout, settings string }

// measureRolls measures rolling restarts of three brokers that apply a one-line change to server.properties, while Java
// clients write and read. Brokers read the compared settings only at startup, so each setup has its own installation.
func (l *lab) measureRolls(ctx context.Context, version string, mode kafka.Mode) (findings, error) {
	r, err := l.newRoll(ctx, version, mode)
	if err != nil {
		return findings{}, err
	}
	defer r.close()
	ours, baseline := newContestant("weir", (*roll).weir), newContestant("baseline weir", (*roll).weir)
	theirs, theirsTuned := newContestant("Ansible", (*roll).ansible), newContestant("Ansible with weir's settings", (*roll).ansible)
	defaults, tuned := setup{".", kafkaDefaults}, setup{checkout: "."}
	var heats []heat
	if checkout := os.Getenv(baselineVariable); checkout != "" {
		heats = append(heats, heat{setup{checkout: checkout}, baseline})
		ours.took.atMost(1, baseline.took)
	}
	if r.site.rival != nil {
		heats = append(heats, heat{defaults, theirs}, heat{tuned, theirsTuned})
		for _, c := range []struct {
			*contestant
			target float64
		}{{ours, pauseTarget}, {theirsTuned, 0}} {
			c.pause.atMost(c.target, theirs.pause)
			c.p99.atMost(c.target, theirs.p99)
			c.endToEnd99.atMost(0, theirs.endToEnd99)
		}
	}
	for _, h := range alternate(append(heats, heat{tuned, ours})...) {
		if err := r.run(ctx, h); err != nil {
			return findings{}, fmt.Errorf("%s: %w", h.name, err)
		}
	}
	found := r.site.compared([]*measurement{ours.took, baseline.took}, theirs.took, theirsTuned.took)
	found.rows = append(found.rows, ours.pause, theirs.pause, theirsTuned.pause, ours.p99, theirs.p99, theirsTuned.p99,
		ours.endToEnd99, theirs.endToEnd99, theirsTuned.endToEnd99)
	for _, c := range []*contestant{ours, theirs, theirsTuned} {
		if len(c.took.values) > 0 {
			found.notes = append(found.notes, fmt.Sprintf("Records slower than %s in all runs of %s with Kafka %s: %s.", slowRecord, c.name, version, c.slow))
		}
	}
	r.close()
	return found, r.site.reset(ctx)
}

// roll runs rolling restarts of one Kafka version.
type roll struct {
	lab     *lab
	site    *site
	version string
	mode    kafka.Mode
	// software is the directory of the clients' Kafka release.
	software string

	// installed describes the running cluster, to which admin and clients are connected.
	installed setup
	admin     *kafkacluster.Admin
	clients   *clients
}

func (l *lab) newRoll(ctx context.Context, version string, mode kafka.Mode) (*roll, error) {
	s, err := l.site(ctx)
	if err == nil {
		err = l.prepareAnsible(ctx, s)
	}
	if err != nil {
		return nil, err
	}
	software, err := linked(ctx, kafka.ReleaseName, kafka.Newest)
	return &roll{lab: l, site: s, version: version, mode: mode, software: software}, err
}

func (r *roll) close() {
	if r.clients != nil {
		r.clients.stop()
	}
	if r.admin != nil {
		r.admin.Close()
	}
	r.clients, r.admin = nil, nil
}

// install replaces the cluster, and starts the clients.
func (r *roll) install(ctx context.Context, s setup) (err error) {
	fmt.Fprintln(r.lab.progress, "  installing a cluster (not measured)")
	r.close()
	if err := r.site.resetTo(ctx, s.checkout); err != nil {
		return err
	}
	r.installed = s
	if _, err := r.weir(ctx); err != nil {
		return err
	}
	version, _ := kafka.LookUp(r.version) // built-in versions are always known
	bootstrap := r.site.brokers().Bootstrap()
	if r.admin, err = kafkacluster.NewAdmin(bootstrap, version.In(r.mode), &net.Dialer{}, nil); err != nil {
		return err
	}
	if err := r.admin.Create(ctx, clientTopic); err != nil {
		return err
	}
	if r.clients, err = startClients(ctx, r.lab.dir, r.software, bootstrap, clientTopic.Name); err != nil {
		return err
	}
	_, err = r.clients.between(ctx, time.Now(), time.Now()) // the group takes seconds to form
	return err
}

// run measures one rolling restart.
func (r *roll) run(ctx context.Context, h heat) error {
	if r.installed != h.setup {
		if err := r.install(ctx, h.setup); err != nil {
			return err
		}
	}
	if err := await(ctx, r.electAll); err != nil { // Ansible elects no leaders
		return err
	}
	if _, err := r.clients.between(ctx, time.Now(), time.Now().Add(rollTail)); err != nil {
		return err
	}
	t := trace{Contestant: h.name, Start: time.Now()}
	o := observer{machines: r.site.machines, addresses: r.site.brokers().Bootstrap(), admin: r.admin}
	var err error
	if t.Events, err = o.observe(ctx, func() (err error) { t.Took, err = h.restart(r, ctx); return err }); err != nil {
		return err
	}
	if t.Records, err = r.clients.between(ctx, t.Start, t.Start.Add(t.Took+rollTail)); err != nil {
		return err
	}
	if _, err := runOnAll(ctx, r.site.machines, fmt.Sprintf("grep -qxF %s %s", r.retentionLine(), r.site.brokers().ConfigFile())); err != nil {
		return fmt.Errorf("the setting was not changed: %w", err)
	}
	if err := await(ctx, r.electAll); err != nil {
		return err
	}
	return r.report(h.contestant, t)
}

// report adds a trace to the contestant's figures, prints them, and saves the trace for analysis.
func (r *roll) report(c *contestant, t trace) error {
	var acked, read []time.Duration
	for _, d := range t.Records {
		acked, read = append(acked, d.Acked), append(read, d.Read)
	}
	pause, p99, endToEnd99 := slices.Max(acked).Seconds()*1000, receipt.P99(acked)*1000, receipt.P99(read)*1000
	c.pause.values, c.p99.values = append(c.pause.values, pause), append(c.p99.values, p99)
	c.endToEnd99.values = append(c.endToEnd99.values, endToEnd99)
	slow := slowByPhase{}
	slow.add(t)
	c.slow.add(t)
	path := filepath.Join(cache, "rolls", fmt.Sprintf("%s-kafka-%s.json", t.Start.UTC().Format("20060102-150405"), r.version))
	r.lab.record(c.took, t.Took)
	fmt.Fprintf(r.lab.progress, "    longest pause %.0f ms, p99 latency %.0f ms, p99 end-to-end delay %.0f ms\n    slow records: %s\n    raw data: %s\n",
		pause, p99, endToEnd99, slow, path)
	data, err := json.Marshal(t)
	if err != nil {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o644))
}

// electAll returns nil once all replicas are in sync and every partition has its preferred leader.
func (r *roll) electAll(ctx context.Context) error {
	v, err := r.admin.View(ctx)
	if err != nil {
		return err
	}
	if displaced := v.Unpreferred(); len(displaced) > 0 {
		return errors.Join(errors.New("the preferred leaders are being elected"), r.admin.Elect(ctx, displaced))
	}
	return v.CheckPartitions().Err()
}

// stackFile returns the stack file of the installed cluster.
func (r *roll) stackFile() string {
	c, mode := r.site.cluster, modeZooKeeper
	c.jvmOptions = strings.ReplaceAll(quickStart, kafka.DefaultVersion, r.version)
	if r.mode == kafka.KRaft {
		mode = modeKRaft
	}
	text := strings.Replace(c.configFor(mode), "    kafka: {", "    kafka: {version: "+r.version+", ", 1)
	if r.installed.settings == "" {
		return text
	}
	return strings.Replace(text, "config: {", "config: {"+r.installed.settings+", ", 1)
}

func (r *roll) weir(ctx context.Context) (time.Duration, error) {
	r.site.retention++
	return r.site.apply(ctx, r.stackFile(), true)
}

func (r *roll) retentionLine() string { return fmt.Sprintf("%s=%d", retentionKey, r.site.retention) }

var anyRetentionLine = regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(retentionKey) + `=.*`)

// ansible runs the playbook with each machine's current server.properties, in which it changes one line.
func (r *roll) ansible(ctx context.Context) (time.Duration, error) {
	s, path := r.site, r.site.brokers().ConfigFile()
	s.retention++
	current, err := runOnAll(ctx, s.machines, "cat "+path)
	if err := errors.Join(err, s.rival.declare(s.cluster, s.pack)); err != nil {
		return 0, err
	}
	for i, m := range s.machines {
		if err := s.rival.writeFile(m.Name, path, anyRetentionLine.ReplaceAllString(current[i], r.retentionLine())); err != nil {
			return 0, err
		}
	}
	_, took, err := s.rival.play(ctx, rollPlaybook, linear)
	return took, err
}
