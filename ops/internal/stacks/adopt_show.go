package stacks

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka"
	"weir/provision/kafka/adopt"
)

// showFound prints the discovered cluster, the changes that adoption will make, and the steps to get there.
func (a commands) showFound(f adopt.Found) {
	printLine := func(format string, args ...any) {
		fmt.Fprintln(a.Console.Out, table.Clean(fmt.Sprintf(format, args...)))
	}
	item := func(sign, text string) { a.Println("  " + sign + table.Clean(text)) }
	kraft := f.Kafka.Mode == kafka.KRaft
	metadataStore, order := fmt.Sprintf("%d ZooKeeper servers", len(f.ZooKeeper.Members)), "ZooKeeper first (the leader last), then Kafka (the controller last)."
	if kraft {
		metadataStore, order = "KRaft in combined mode", "all nodes, with the active controller last."
	}
	if n := len(f.Kafka.Controllers); n > 0 {
		metadataStore, order = fmt.Sprintf("%d dedicated controllers", n), "controller-only machines first, then broker machines, with the active controller's machine last."
	}
	if n := len(f.Kafka.VotingBrokers()); kraft && n > 0 && n < len(f.Kafka.Brokers) {
		metadataStore += fmt.Sprintf(" (controllers on %d of the brokers)", n)
	}
	printLine("found Kafka %s, cluster %s: %d brokers, %s", f.Runs(), f.ClusterID, len(f.Kafka.Brokers), metadataStore)
	t := table.Table{Style: a.Console.OutStyle}
	t.Head("machine", "address", "service", "id", "pid", "user", "data")
	for _, s := range f.Servers {
		kind, id := "ZooKeeper", memberID(f, s.Machine)
		switch s.ReplacementUnit() {
		case kafka.Unit:
			kind, id = "Kafka", brokerID(f, s.Machine)
		case kafka.ControllerUnit:
			kind, id = "controller", controllerID(f, s.Machine)
		}
		t.Row(s.Machine, f.Addresses[s.Machine], kind, id, fmt.Sprint(s.PID), s.User, strings.Join(s.DataDirs(), ", "))
	}
	_, _ = t.WriteTo(a.Console.Out)
	printLine("")
	printLine("After adoption, %s; %d custom settings are preserved under config in the stack file.", f.Preserved(), len(f.Kafka.Config)+len(f.ZooKeeper.Config))
	for _, o := range f.Kafka.Overrides {
		printLine("The settings that differ on %s are preserved under overrides.", strings.Join(o.Machines, ", "))
	}
	if n := len(f.Access.Rules); n+len(f.Access.Passwords) > 0 {
		printLine("Existing users, passwords, quotas and ACLs (%d) are left unchanged.", n)
	}
	printLine("Changes after adoption:")
	for _, d := range slices.Concat(commonChanges(kraft), f.BehaviorChanges) {
		item("- ", d)
	}
	printLine("")
	printLine("Restart order: %s", order)
	printLine("Machines change one at a time, and the cluster must be healthy before the next one. Steps:")
	for _, m := range slices.Sorted(maps.Keys(f.Addresses)) {
		for _, step := range f.Steps(m) {
			item("", m+": "+step)
		}
	}
	if homes := f.Homes(); len(homes) > 0 {
		printLine("The old installation is left in place but is no longer used: %s.", strings.Join(homes, ", "))
		if data := dataWithin(f, homes); len(data) > 0 {
			printLine("Do not delete these directories, because they contain the cluster's data: %s.", strings.Join(data, ", "))
		}
	}
	printLine("")
}

// dataWithin returns the servers' data directories that are inside any of homes, sorted.
func dataWithin(f adopt.Found, homes []string) (data []string) {
	for _, s := range f.Servers {
		for _, dir := range s.DataDirs() {
			if slices.ContainsFunc(homes, func(home string) bool { return strings.HasPrefix(dir, strings.TrimSuffix(home, "/")+"/") }) {
				data = append(data, dir)
			}
		}
	}
	slices.Sort(data)
	return slices.Compact(data)
}

// commonChanges lists the changes that apply to every adopted cluster.
func commonChanges(kraft bool) []string {
	users := "users weir-zookeeper and weir-kafka"
	if kraft {
		users = "user weir-kafka"
	}
	return []string{
		"the servers run as systemd units under " + users + " and start at boot",
		"server logs are written to the systemd journal",
	}
}

func memberID(f adopt.Found, machine string) string {
	for _, m := range f.ZooKeeper.Members {
		if m.Machine == machine {
			return fmt.Sprint(m.ID)
		}
	}
	return ""
}

func controllerID(f adopt.Found, machine string) string {
	for _, c := range f.Kafka.Controllers {
		if c.Machine == machine {
			return fmt.Sprint(c.ID)
		}
	}
	return ""
}

func brokerID(f adopt.Found, machine string) string {
	for _, b := range f.Kafka.Brokers {
		if b.Machine == machine {
			return fmt.Sprint(b.ID)
		}
	}
	return ""
}
