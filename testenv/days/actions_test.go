package days

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/testenv"
)

// An action draws its arguments, and performs one or more steps. It may do nothing if the cluster offers no occasion.
type action struct {
	// command is the ops command that the action covers, or "" for another client's request.
	command string
	// weight is the relative frequency on a normal day, and overlapping the one during a move or while a broker is stopped.
	weight, overlapping int
	run                 func(*day)
}

func actions() []action {
	return []action{
		{"ops topic create", 16, 6, (*day).createTopic},
		{"ops topic alter", 12, 6, func(d *day) { d.configureTopic("ops topic alter %s", " --config ") }},
		{"ops topic alter", 14, 24, (*day).addPartitions},
		{"ops topic delete", 12, 6, (*day).deleteTopic},
		{"ops topic delete-records", 4, 2, (*day).deleteRecords},
		{"ops config set", 8, 3, func(d *day) { d.configureTopic("ops config set topic %s", " ") }},
		{"ops config set", 6, 3, (*day).configureBrokers},
		{"ops config set", 3, 0, (*day).tryExtremeValue},
		{"ops group reset", 10, 3, (*day).resetGroup},
		{"ops group delete", 3, 1, (*day).deleteGroup},
		{"ops up", 12, 3, (*day).editStackFile},
		{"ops repair", 3, 1, (*day).repair},
		{"ops topic reassign", 4, 2, (*day).reassign},
		{"ops topic reassign", 8, 0, (*day).moveSlowly},
		{"ops maintenance enable", 2, 1, (*day).enableMaintenance},
		{"ops drain", 0, 0, nil}, // part of enableMaintenance, and of the advice of ops verify
		{"ops maintenance disable", 6, 1, (*day).disableMaintenance},
		{"ops balance", 3, 1, harmless("ops balance --sample 0 --yes")},
		{"ops disk balance", 1, 1, harmless("ops disk balance --yes")},
		{"ops topic elect", 2, 1, harmless("ops topic elect --yes")},
		{"ops stack refresh", 1, 1, (*day).refresh},
		{"ops disk free", 1, 1, func(d *day) { d.perform(step{line: "ops disk free --yes " + machine(d.broker())}) }},
		{"ops roll", 2, 1, (*day).roll},
		{"", 4, 0, (*day).stopBroker},
		{"", 2, 4, (*day).reboot},
		{"", 3, 0, (*day).changeDirectory},
		{"", 8, 2, (*day).createAsClient},
		{"", 6, 2, (*day).configureAsClient},
		{"", 6, 2, (*day).deleteAsClient},
		{"", 10, 3, (*day).commitAsClient},
	}
}

// applicationWeight is the relative frequency of the second stack's actions.
const applicationWeight = 36

// act performs at least one step.
func (d *day) act() {
	var all []action
	for _, a := range actions() {
		if d.stopped != 0 || d.moving != "" {
			a.weight = a.overlapping
		}
		if a.command == "ops up" && d.usesPulumi() { // it has more variations
			a.weight *= 3
		}
		all = append(all, slices.Repeat([]action{a}, a.weight)...)
	}
	if d.usesPulumi() && d.stopped == 0 && d.moving == "" {
		all = append(all, slices.Repeat([]action{{run: (*day).actAsApplication}}, applicationWeight)...)
	}
	if len(d.observed.replicas) == 0 { // most actions need a topic
		all = []action{{run: (*day).createTopic}, {run: (*day).createAsClient}, {run: (*day).editStackFile}}
	}
	for steps := d.steps; d.steps == steps; {
		pick(d, all).run(d)
	}
}

// harmless returns an action that must not change the ledger.
func harmless(line string) func(*day) {
	return func(d *day) { d.perform(step{line: line, routine: true}) }
}

func (d *day) refresh() {
	line := "ops stack refresh"
	if d.usesPulumi() {
		line = "pulumi refresh --yes --skip-preview"
	}
	harmless(line)(d)
}

func (d *day) createTopic() {
	name, isNew := d.ledgerTopic(false)
	_, declared := d.declared.topics[name]
	t := d.newTopic()
	d.perform(step{
		line:    fmt.Sprintf("ops topic create %s --partitions %d --replication-factor %d%s --yes", name, t.partitions, t.replicas, configFlags(t.config)),
		routine: isNew && !declared,
		effect: func(f facts) {
			if isNew {
				f.setTopic(name, t)
			}
		},
	})
}

func (d *day) configureTopic(command, beforeSetting string) {
	name := d.topicName(true)
	t, _ := d.facts.topic(name)
	setting, value := d.settingEdit(t.config)
	edit := beforeSetting + setting + "=" + value
	if value == "" {
		edit = " --unset " + setting
	}
	flags, allowed := d.manual(name)
	consent := d.flag(50, "--yes-delete-data")
	d.perform(step{
		line: fmt.Sprintf(command, name) + edit + flags + consent, routine: allowed && (consent != "" || !d.declared.strict),
		effect: onTopic(name, func(f facts) { f.set(value, "topic", name, "config", setting) }),
	})
}

func (d *day) addPartitions() {
	name := d.topicName(true)
	t, exists := d.facts.topic(name)
	count := t.partitions + 1 + d.random.IntN(2)
	if !exists {
		count = 5 + d.random.IntN(8)
	}
	flags, allowed := d.manual(name)
	d.perform(step{
		line: fmt.Sprintf("ops topic alter %s --partitions %d%s", name, count, flags), routine: allowed,
		effect: onTopic(name, func(f facts) { f.set(strconv.Itoa(count), "topic", name, "partitions") }),
	})
}

func (d *day) deleteTopic() {
	name := d.topicName(true)
	flags, allowed := d.manual(name)
	d.perform(step{line: "ops topic delete " + name + flags, routine: allowed, effect: func(f facts) { f.deleteTopic(name) }})
}

func (d *day) deleteRecords() {
	name, consent := d.topicName(true), d.flag(70, "--yes-delete-data")
	offset, found := d.position(name)
	if !found {
		offset = 1
	}
	for p, all := range d.records {
		for i := range all {
			if p.topic == name && all[i].offset < offset && consent != "" {
				all[i].exposure = expirable
			}
		}
	}
	d.perform(step{line: fmt.Sprintf("ops topic delete-records %s --before-offset %d%s", name, offset, consent)})
}

func (d *day) configureBrokers() {
	target := "all"
	name, value := d.setting(clusterSettings)
	if d.chance(30) {
		target, name, value = strconv.Itoa(d.broker()), perBrokerSetting, strconv.Itoa(1000+d.random.IntN(1000))
	}
	edit := name + "=" + value
	if d.facts[key("broker", target, name)] != "" && d.chance(70) {
		edit, value = "--unset "+name, ""
	}
	consent := d.flag(50, "--yes-delete-data")
	d.perform(step{
		line: fmt.Sprintf("ops config set broker %s %s --yes%s", target, edit, consent), routine: consent != "" || !d.declared.strict,
		effect: func(f facts) { f.set(value, "broker", target, name) },
	})
}

// tryExtremeValue sets a dynamic broker setting. weir may refuse or restore it, but every broker must be serving afterwards, and
// an accepted value must be removable.
func (d *day) tryExtremeValue() {
	command, name := "ops config set broker "+pick(d, []string{"all", "all", strconv.Itoa(d.broker())}), pick(d, extremeSettings)
	s, began := step{line: command + " " + name + "=" + pick(d, extremeValues) + " --yes"}, time.Now()
	d.script = append(d.script, s.line)
	r := d.run(s.line)
	if d.awaitInSync(r); r.code != 0 {
		d.conclude(s, r, began)
		return
	}
	d.t.Logf("    %s was accepted", s.line) // no check runs with the value, because it may reject every write
	undo := command + " --unset " + name + " --yes"
	if d.declared.strict { // the default may expire records that the value kept, as with log.roll.ms
		undo += " --yes-delete-data"
	}
	d.perform(step{line: undo, routine: true})
}

// position returns an offset that is within the log of every partition of a topic, and stays there.
func (d *day) position(name string) (offset int64, found bool) {
	t, exists := d.facts.topic(name)
	common := logRange{0, 1 << 62}
	for id := range int32(t.partitions) {
		r, online := d.ranges[partition{name, id}]
		exists = exists && online
		common = logRange{max(common.start, r.start), min(common.end, r.end)}
	}
	if !exists || common.start > common.end || d.facts.exposure(name) == expirable {
		return 0, false
	}
	return common.start + d.random.Int64N(common.end-common.start+1), true
}

func (d *day) setPositions(group, name string, offset int64) func(facts) {
	return func(f facts) {
		for id := range f.number("topic", name, "partitions") {
			f.set(fmt.Sprint(offset), "group", group, name, id)
		}
	}
}

func (d *day) resetGroup() {
	group, name := pick(d, groupNames), d.topicName(true)
	if offset, found := d.position(name); found {
		d.perform(step{
			line:   fmt.Sprintf("ops group reset %s --topic %s --to-offset %d --yes", group, name, offset),
			effect: d.setPositions(group, name, offset), routine: true,
		})
	}
}

func (d *day) deleteGroup() {
	group := pick(d, groupNames)
	if name := d.topicName(true); d.chance(50) {
		d.perform(step{line: "ops group delete " + group + " --topic " + name + " --yes", effect: func(f facts) { f.remove("group", group, name) }})
		return
	}
	d.perform(step{line: "ops group delete " + group + " --yes", effect: func(f facts) { f.remove("group", group) }})
}

// editStackFile declares, changes or removes a topic, or changes a broker setting.
func (d *day) editStackFile() {
	next, name := d.declared.clone(), d.topicName(d.chance(70))
	t, declared := next.topics[name]
	existing, exists := d.facts.topic(name)
	routine := true
	switch {
	case !slices.Contains(topicNames, name):
		d.declareInternal(name)
		return
	case d.chance(15):
		next.fileValue = strconv.Itoa(1000 + d.random.IntN(1000))
	case !declared:
		t = d.newTopic()
		if t.deleteData = d.chance(70); exists && d.chance(80) {
			t.partitions, t.replicas = existing.partitions, max(1, existing.replicas)
		}
		next.topics[name], routine = t, !exists
	case d.chance(35):
		delete(next.topics, name)
	case d.chance(20):
		t.partitions++
		next.topics[name] = t
	case d.chance(20):
		t.replicas = 1 + d.random.IntN(3)
		next.topics[name] = t
	default:
		setting, value := d.settingEdit(t.config)
		facts(t.config).set(value, setting)
	}
	consent := d.chance(60)
	d.update(next, consent, routine && consent)
}

// declareInternal applies a stack file that declares an internal topic, and then reverts that edit.
func (d *day) declareInternal(name string) {
	previous, next, t := d.declared, d.declared.clone(), d.newTopic()
	t.partitions += 3
	next.topics[name] = t
	d.declare(next)
	r := d.perform(step{line: d.up(d.chance(60)), effect: previous.applyTo, optional: true})
	if d.declare(previous); r.code == 0 {
		d.perform(d.advised(d.up(false)))
	}
}

func (d *day) repair() {
	s := d.advised("ops repair --yes --no-verify" + d.flag(50, "--revert-topics"))
	s.routine = true
	d.perform(s)
}

func (d *day) brokerList(ids []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(ids), "[]"), " ", ",")
}

func (d *day) reassign() {
	name := d.topicName(true)
	flags, allowed := d.manual(name)
	if replicas := 1 + d.random.IntN(3); d.chance(50) {
		d.perform(step{
			line: fmt.Sprintf("ops topic reassign %s --replication-factor %d%s", name, max(replicas, 2), flags), routine: allowed,
			effect: onTopic(name, func(f facts) { f.set(strconv.Itoa(max(replicas, 2)), "topic", name, "replicas") }),
		})
		return
	}
	d.perform(step{line: fmt.Sprintf("ops topic reassign %s --to %s%s", name, d.brokerList(d.allExcept(d.broker())), flags), routine: allowed})
}

func (d *day) allExcept(id int) []int {
	return slices.DeleteFunc([]int{1, 2, 3, 4}, func(other int) bool { return other == id })
}

// A move of slowBytes at 1 MiB/s lasts long enough for a few commands.
const (
	slowBytes   = 12 << 20
	fillerBytes = 200_000
)

// moveSlowly runs other commands while one is moving a large partition.
func (d *day) moveSlowly() {
	name, exists := d.ledgerTopic(true)
	large := partition{name, 0}
	if !exists || len(d.observed.replicas[large]) == brokers || d.facts.exposure(name) != kept {
		return
	}
	var filler []*kgo.Record
	for len(filler)*fillerBytes < slowBytes {
		filler = append(filler, d.newRecord(large, make([]byte, fillerBytes)))
	}
	if err := d.write(filler); err != nil {
		d.t.Logf("    a write failed: %v", err)
	}
	line := fmt.Sprintf("ops topic reassign %s --to %s --throttle 1 --allow-declared --yes", name, d.brokerList(d.allExcept(int(d.observed.replicas[large][0]))))
	d.script = append(d.script, fmt.Sprintf("head -c %d /dev/zero | tr '\\0' x | fold -w %d | kcat -b $B -P -t %s -p 0 -k 0", slowBytes, fillerBytes, name), line+" &")
	began, done := time.Now(), make(chan result, 1)
	go func() {
		r, err := d.project.run(d.t.Context(), line)
		if err != nil {
			d.t.Errorf("%s: %v", line, err)
		}
		done <- r
	}()
	d.moving = name
	d.settle(func(ctx context.Context, c client) ([]string, error) {
		o, err := c.observe(ctx)
		if o.moving || len(done) > 0 {
			return nil, err
		}
		return []string{"the move has not begun"}, err
	})
	for range 3 {
		d.act()
	}
	d.script = append(d.script, "wait")
	d.conclude(step{line: line}, <-done, began)
	d.moving = ""
	d.purge(large)
}

// purge deletes a partition's records, because reading the filler after every step would take long.
func (d *day) purge(p partition) {
	end, online := d.ranges[p]
	if t, _ := d.facts.topic(p.topic); !online || t.config["cleanup.policy"] == "compact" {
		return
	}
	d.records[p] = slices.DeleteFunc(d.records[p], func(r record) bool { return r.offset < end.end })
	d.perform(step{
		line: fmt.Sprintf(`kafka-delete-records.sh --bootstrap-server $B --offset-json-file <(echo '{"partitions":[{"topic":%q,"partition":%d,"offset":%d}]}')`, p.topic, p.id, end.end),
		request: func(ctx context.Context, c client) error {
			var offsets kadm.Offsets
			offsets.AddOffset(p.topic, p.id, end.end, -1)
			responses, err := c.DeleteRecords(ctx, offsets)
			return errors.Join(err, responses.Error())
		},
	})
}

// enableMaintenance may also drain the broker.
func (d *day) enableMaintenance() {
	id := d.broker()
	d.perform(step{line: "ops maintenance enable " + machine(id) + " --reason test --yes", routine: true})
	if _, enabled := d.maintenance[id]; !enabled {
		d.maintenance[id] = false // a failed command may have recorded it too
	}
	if d.chance(50) {
		r := d.perform(step{line: fmt.Sprintf("ops drain %d --yes", id)})
		d.maintenance[id] = r.code == 0 && strings.Contains(d.run("ops status").output, fmt.Sprintf("broker %d on %s is in maintenance", id, machine(id)))
	}
}

func (d *day) disableMaintenance() {
	if len(d.maintenance) > 0 {
		d.perform(d.advised("ops maintenance disable " + machine(pick(d, slices.Sorted(maps.Keys(d.maintenance)))) + " --yes"))
	}
}

// gateTimeout replaces the default of four minutes, so that a gate that cannot pass costs less time.
const gateTimeout = "--timeout 90s"

func (d *day) roll() {
	d.perform(step{line: "ops roll --yes " + gateTimeout + d.flag(75, "--only "+machine(d.broker())), routine: true})
}

// stopBroker runs other commands while a broker is stopped. Only weir or a reboot starts it again.
func (d *day) stopBroker() {
	id := d.broker()
	d.perform(step{
		line: fmt.Sprintf("ops exec %s --root --timeout 5m -- systemctl stop weir-kafka.service", machine(id)),
		request: func(ctx context.Context, _ client) error {
			if err := stopBroker(context.WithoutCancel(ctx), id); err != nil {
				d.t.Fatal(err)
			}
			d.stopped = id
			d.settle(func(ctx context.Context, c client) ([]string, error) {
				registered, err := c.ListBrokers(ctx)
				if slices.Contains(registered.NodeIDs(), int32(id)) {
					return []string{"the broker is still registered"}, err
				}
				return nil, err
			})
			return nil
		},
	})
	for n := 1 + d.random.IntN(5); n > 0 && d.stopped != 0; n-- {
		d.act()
	}
}

// reboot restarts a machine without weir, cleanly or by killing its processes. It prefers the machine of a stopped broker.
func (d *day) reboot() {
	if d.moving != "" {
		return
	}
	m := testenv.Machine{Stack: stack, Name: machine(cmp.Or(d.stopped, d.broker()))}
	stop, flags := m.Stop, d.flag(50, "--signal KILL")
	if flags != "" {
		stop = m.Kill
	}
	d.perform(step{line: "docker restart" + flags + " weir-" + stack + "-" + m.Name, request: func(context.Context, client) error {
		if err := errors.Join(stop(d.t.Context()), m.Start(d.t.Context())); err != nil {
			d.t.Fatal(err)
		}
		d.awaitInSync(result{})
		return nil
	}})
}

// rejoinTimeout allows for the start of a broker on a busy host.
const rejoinTimeout = 2 * time.Minute

// awaitInSync waits until all brokers serve, and all replicas are in sync.
func (d *day) awaitInSync(r result) {
	for deadline := time.Now().Add(rejoinTimeout); ; {
		problems := d.settle(func(ctx context.Context, c client) ([]string, error) { return c.lagging(ctx), nil })
		if len(problems) == 0 {
			return
		}
		if time.Now().After(deadline) {
			d.fault(r, "the cluster has not recovered: %s", strings.Join(problems, "\n"))
			return
		}
	}
}
