package status

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/procedure/demotion"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// WriteTable writes the status as human-readable text, with one table per subject followed by a list of what is
// unavailable. Rows that need attention are colored, and also state the problem in words.
func WriteTable(w io.Writer, s Status, style table.Style) error {
	var out strings.Builder
	fmt.Fprintf(&out, "cluster %s (status collected in %s)\n", table.Clean(s.Cluster), table.Seconds(s.Seconds))
	blocks := []*table.Table{machineBlock(s, style), serviceBlock(s, style)}
	if s.ZooKeeper != nil {
		blocks = append(blocks, memberBlock(*s.ZooKeeper, style))
	}
	if s.Kafka != nil {
		fmt.Fprintf(&out, "Kafka %s, cluster id %s\n", table.Clean(s.versions()), orDash(s.Kafka.ClusterID))
		if len(s.WrongVersions) > 0 && !s.upgrading() {
			fmt.Fprintf(&out, "%s\n%s\n", style.Bad(table.Clean("the declared version is "+s.Kafka.Version+", but "+strings.Join(s.WrongVersions, ", "))),
				hint.Line(WrongVersionHint))
		}
		if s.Kafka.Leaderless || s.Kafka.LeaderUnknown {
			fmt.Fprintln(&out, style.Bad(s.Kafka.quorum.Problem()))
			fmt.Fprintln(&out, "controllers on", table.Clean(s.Kafka.quorum.Details()))
			fmt.Fprintln(&out, hint.Line("run `ops doctor` to find out whether the quorum is lost, and how to recover it"))
		}
		if len(s.Kafka.Behind) > 0 {
			fmt.Fprintf(&out, "feature levels not finalized: %s; to finalize them (irreversible), set raiseLevels: true or run `ops up --yes-finalize`\n", levels(s.Kafka.Behind))
		}
		if len(s.Kafka.UndeclaredVoters) > 0 {
			fmt.Fprintf(&out, "the quorum includes %s from an unfinished change\n", phrase.Count(len(s.Kafka.UndeclaredVoters), "voter"))
			if len(s.Unfinished) == 0 {
				fmt.Fprintln(&out, hint.Line("to finish it, run `ops up`"))
			}
		}
		if all := slices.Concat(s.Kafka.Controllers, s.Kafka.UndeclaredVoters); len(all) > 0 {
			blocks = append(blocks, controllerBlock(all, style))
		}
		if len(s.RaftCertificates) > 0 {
			blocks = append(blocks, raftBlock(s.RaftCertificates, style))
		}
		blocks = append(blocks, brokerBlock(s, style), topicBlock(s, style))
	}
	if s.Traffic != nil && len(s.Traffic.Brokers) > 0 {
		blocks = append(blocks, trafficBlock(*s.Traffic, style))
	}
	if len(s.Reassignments) > 0 {
		blocks = append(blocks, reassignmentBlock(s.Reassignments, style))
	}
	for _, c := range s.present() {
		fmt.Fprintln(&out, c)
		if t := c.Table(style); t != nil {
			blocks = append(blocks, t)
		}
	}
	if len(s.Jobs) > 0 {
		blocks = append(blocks, jobBlock(s, style))
	}
	for _, b := range blocks {
		out.WriteString("\n")
		if _, err := b.WriteTo(&out); err != nil {
			return err
		}
	}
	if len(s.Away) > 0 {
		fmt.Fprintf(&out, "\nmissing or not running: %s\n", style.Bad(table.Clean(strings.Join(s.Away, ", "))))
	}
	if len(s.Away) == 0 && len(s.LittleSpace) > 0 {
		out.WriteString("\n")
	}
	for _, d := range s.LittleSpace {
		fmt.Fprintf(&out, "low disk space: %s\n", style.Bad(table.Clean(d)))
	}
	for _, next := range s.fullDiskHints() {
		fmt.Fprintln(&out, hint.Line(next))
	}
	for _, m := range s.Machines {
		for _, missing := range m.MissingReserves {
			fmt.Fprintf(&out, "%s: %s\n", m.Name, table.Clean(missing))
		}
		for _, w := range m.WrongMounts {
			fmt.Fprintf(&out, "wrong mount on %s: %s\n%s\n", m.Name, style.Bad(table.Clean(w.Problem)), hint.Line(table.Clean(w.Hint)))
		}
	}
	for _, m := range s.Back {
		fmt.Fprintf(&out, "back online: %s\n", style.Bad(table.Clean(m)))
	}
	for _, m := range s.Waiting {
		fmt.Fprintf(&out, "pending: %s\n", table.Clean(m.String()))
	}
	if stuck := s.NeedElection(); len(stuck) > 0 {
		fmt.Fprintf(&out, "\n%s: %s\n%s\n", style.Bad(phrase.Count(len(stuck), "partition")+" without a leader"), cluster.NoAutomaticElection,
			hint.Line("before any repair, "+table.Clean(cluster.ElectionHint(stuck, ""))))
	}
	writeMaintenance(&out, s.Kafka)
	writeUnfinished(&out, s)
	writeHealth(&out, s, style)
	_, err := io.WriteString(w, out.String())
	return err
}

func writeHealth(w io.Writer, s Status, style table.Style) {
	if s.Health == nil {
		return
	}
	fmt.Fprintf(w, "\n%s\n", s.Health.Line(style))
	if s.Health.State != report.Healthy {
		fmt.Fprintln(w, hint.Line("to find the cause, run `ops doctor`"))
	}
}

func levels(behind []kafka.Level) string {
	var all []string
	for _, l := range behind {
		all = append(all, table.Clean(l.String()))
	}
	return strings.Join(all, ", ")
}

func machineBlock(s Status, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("MACHINE", "ADDRESS", "STATE", "UP", "LOAD", "DISK FREE")
	for _, m := range s.Machines {
		if !m.Reachable {
			t.BadRow(m.Name, m.Address, m.failure())
			continue
		}
		var disks []string
		for _, d := range m.Disks {
			disks = append(disks, fmt.Sprintf("%s %s of %s", d.Path, table.Bytes(d.FreeBytes), table.Bytes(d.TotalBytes)))
		}
		t.Row(m.Name, m.Address, "reachable", table.Seconds(m.UptimeSeconds),
			strconv.FormatFloat(m.Load, 'f', 2, 64), orDash(strings.Join(disks, ", ")))
	}
	return t
}

func serviceBlock(s Status, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("SERVICE", "MACHINE", "STATE", "UPTIME", "PID", "RESTARTS")
	for _, m := range s.Machines {
		for _, v := range m.Services {
			cells := []string{v.Unit, m.Name, v.State(), "-", "-", strconv.Itoa(v.Restarts)}
			if v.Running() {
				cells[3], cells[4] = table.Seconds(v.SinceSeconds), strconv.Itoa(v.PID)
			}
			if v.Down() || v.Restarting() {
				t.BadRow(cells...)
			} else {
				t.Row(cells...)
			}
		}
	}
	return t
}

func memberBlock(z ZooKeeper, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("ZOOKEEPER", "ID", "MODE", "VERSION", "CONNECTIONS")
	for _, m := range z.Members {
		if m.Error != "" {
			t.BadRow(m.Machine, strconv.Itoa(m.ID), m.Error)
			continue
		}
		t.Row(m.Machine, strconv.Itoa(m.ID), m.Mode, orDash(m.Version), strconv.Itoa(m.Connections))
	}
	return t
}

func brokerBlock(s Status, style table.Style) *table.Table {
	k, t := s.Kafka, &table.Table{Style: style}
	t.Head("BROKER", "MACHINE", "ADDRESS", "STATE", "LEADERS", "FOLLOWERS", "IN SYNC", "DATA", "DISKS FULL IN")
	for _, b := range k.Brokers {
		cells := []string{strconv.Itoa(int(b.ID)), b.Machine, b.Address, "serving",
			strconv.Itoa(b.Leads), strconv.Itoa(b.Follows), fmt.Sprintf("%d of %d", b.InSync, b.Leads+b.Follows), b.data(), b.fullIn()}
		switch {
		case !b.Answers:
			cells[3] = "no response: " + b.Error
			t.BadRow(cells[:4]...)
		case s.brokerStopping(b.Machine):
			cells[3] = "stopping"
			t.BadRow(cells...)
		case !b.Registered:
			cells[3] = "not registered"
			t.BadRow(cells...)
		default:
			if b.ID == k.Controller {
				cells[3] = "controller"
			} else if b.BrokerOnly {
				cells[3] = "serving, broker only"
			}
			if slices.ContainsFunc(k.InMaintenance(), func(s demotion.State) bool { return s.Broker == b.ID }) {
				cells[3] += ", in maintenance"
			}
			t.Row(cells...)
		}
	}
	for _, s := range k.Undeclared {
		t.BadRow(strconv.Itoa(int(s.ID)), "-", s.Address, "registered, not declared")
	}
	return t
}

// maxTopicLines is the largest number of topics that are listed individually. With more, topics in the same
// state share a line.
const maxTopicLines = 20

func topicBlock(s Status, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("TOPIC", "PARTITIONS", "REPLICAS", "LEADERS", "STATE")
	var lines []topicLine
	for _, topic := range s.Topics {
		lines = append(lines, s.lineOf(topic))
	}
	if len(lines) > maxTopicLines {
		lines = collapse(lines)
	}
	for _, l := range lines {
		add := t.Row
		if l.bad {
			add = t.BadRow
		}
		add(l.name, l.partitions, l.replicas, l.leaders, l.state)
	}
	return t
}

// topicLine is a row of the topic table.
type topicLine struct {
	name, partitions, replicas, leaders, state string
	bad                                        bool
}

func (s Status) lineOf(topic Topic) topicLine {
	if !topic.Exists {
		state := "declared, missing"
		if s.noBrokerResponded() {
			state = "unknown: no broker responded"
		}
		return topicLine{topic.Name, "-", "-", "-", state, true}
	}
	state := joined(topic.state(), s.unresponsiveLeaders(topic))
	bad := state != ""
	if !bad {
		if state = "in sync"; topic.Internal {
			state += ", internal"
		}
	}
	if topic.NeedsAllReplicas {
		bad, state = true, state+", rejects acks=all writes if a broker is down"
	}
	return topicLine{topic.Name, strconv.Itoa(len(topic.Partitions)), cluster.ReplicaRange(topic.ReplicationFactor, topic.MaxReplicas), topic.leaders(), state, bad}
}

// collapse merges lines that have the same state. It counts healthy topics and names the first few topics with
// each problem.
func collapse(lines []topicLine) (all []topicLine) {
	const named = 3
	for _, same := range table.Group(lines, func(l topicLine) string { return l.state }) {
		if len(same) == 1 {
			all = append(all, same[0])
			continue
		}
		var names []string
		partitions := 0
		for _, l := range same {
			n, _ := strconv.Atoi(l.partitions) // a missing topic has "-", which counts as 0
			names, partitions = append(names, l.name), partitions+n
		}
		one := topicLine{phrase.Count(len(same), "topic"), strconv.Itoa(partitions), "-", "-", same[0].state, same[0].bad}
		if one.bad {
			one.name = phrase.JoinTruncated(names, named)
		}
		all = append(all, one)
	}
	slices.SortStableFunc(all, func(a, b topicLine) int { // healthy topics sort last
		switch {
		case a.bad == b.bad:
			return 0
		case a.bad:
			return -1
		}
		return 1
	})
	return all
}

// unresponsiveLeaders describes how many of t's partitions have an unresponsive leader. Without a controller,
// the other brokers keep serving stale metadata.
func (s Status) unresponsiveLeaders(t Topic) string {
	n := 0
	for _, p := range t.Partitions {
		if s.Kafka != nil && s.Kafka.Unresponsive(p.Leader) {
			n++
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("%d with an unresponsive leader", n)
}

func joined(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(p string) bool { return p == "" }), ", ")
}

// state describes the topic's problems, or returns "" if it has none.
func (t Topic) state() string {
	var problems []string
	if t.Error != "" {
		problems = append(problems, t.Error)
	}
	if t.Leaderless > 0 {
		problems = append(problems, fmt.Sprintf("%d without a leader", t.Leaderless))
	}
	if t.UnderReplicated > 0 {
		problems = append(problems, fmt.Sprintf("%d under-replicated", t.UnderReplicated))
	}
	return strings.Join(problems, ", ")
}

// leaders formats the number of partitions that each broker leads, for example "1:1 2:1 3:1".
func (t Topic) leaders() string {
	counts := map[int32]int{}
	for _, p := range t.Partitions {
		counts[p.Leader]++
	}
	var out []string
	for _, id := range slices.Sorted(maps.Keys(counts)) {
		if id >= 0 {
			out = append(out, fmt.Sprintf("%d:%d", id, counts[id]))
		}
	}
	return orDash(strings.Join(out, " "))
}

func jobBlock(s Status, style table.Style) *table.Table {
	t := &table.Table{Style: style}
	t.Head("JOB", "KIND", "MACHINE", "STATE", "UPTIME", "COUNTERS")
	for _, j := range s.Jobs {
		var counters []string
		for _, name := range slices.Sorted(maps.Keys(j.Metrics)) {
			// Show only counters; times and sizes belong on dashboards.
			if short, ok := strings.CutSuffix(name, "_total"); ok {
				short = strings.TrimPrefix(short, counterPrefix+j.Kind+"_")
				counters = append(counters, short+"="+strconv.FormatFloat(j.Metrics[name], 'f', -1, 64))
			}
		}
		if j.Page != "" {
			counters = append(counters, "page="+j.Page)
		}
		text := strings.Join(counters, " ")
		if j.Error != "" {
			text = j.Error
		}
		if j.Service.Running() && j.Error == "" {
			t.Row(j.Name, j.Kind, j.Machine, j.Service.State(), table.Seconds(j.Service.SinceSeconds), orDash(text))
		} else {
			t.BadRow(j.Name, j.Kind, j.Machine, j.Service.State(), "-", orDash(text))
		}
	}
	return t
}

func orDash(s string) string {
	if s == "" {
		return "-"
	}
	return table.Clean(s)
}

// upgrading reports whether an unfinished upgrade explains why the nodes run different versions.
func (s Status) upgrading() bool {
	return slices.ContainsFunc(s.Unfinished, func(u procedure.Unfinished) bool { return u.Kind == procedure.Upgrade })
}
