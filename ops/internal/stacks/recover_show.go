package stacks

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/ops/internal/drive"
	"weir/ops/internal/ui/table"
	"weir/provision/monitoring"
)

// showRecovered prints the recovered cluster, any notes, and the commands to run next.
func (a commands) showRecovered(p drive.Project, found survey.Recovered) error {
	config, err := a.ReadConfig(p)
	if err != nil {
		return err
	}
	printLine := func(format string, args ...any) {
		a.Println(table.Clean(fmt.Sprintf(format, args...)))
	}
	printLine("found cluster %s", found.Config.Name)
	t := table.Table{Style: a.Console.OutStyle}
	t.Head("machine", "address", "ZooKeeper", "Kafka", "jobs")
	for _, m := range config.Machines {
		var member, nodes string
		if z := config.ZooKeeper; z != nil && z.Members[m.Name] != 0 {
			member = fmt.Sprint(z.Members[m.Name])
		}
		if k := config.Kafka; k != nil {
			nodes = nodesOn(*k, m.Name)
		}
		var jobs []string
		for _, j := range config.Jobs {
			if j.Machine == m.Name {
				jobs = append(jobs, j.Name)
			}
		}
		t.Row(m.Name, m.Address, member, nodes, strings.Join(jobs, ", "))
	}
	_, _ = t.WriteTo(a.Console.Out)
	printLine("")
	for _, note := range found.Notes {
		printLine("- %s", note)
	}
	if off := disabledAlerts(config); len(off) > 0 {
		printLine("- monitoring.alerts disables %s; remove any that were missing only because an earlier version of weir did not have them", strings.Join(off, ", "))
	}
	printLine("- these keys cannot be recovered from the machines, so set them again if you did not use the defaults: %s",
		catalog.UnrecoverableKeys())
	printLine("- manually created topics are included too; remove any that weir should not manage from the stack file")
	fmt.Fprint(a.Console.Out, a.ExpandCommands(fmt.Sprintf("\nreview differences  `ops preview --stack %s`\nrebuild the state   `ops up --stack %[1]s`\n", a.Stack)))
	return nil
}

// nodesOn returns the IDs of the broker and dedicated controller on a machine.
func nodesOn(k config.Kafka, machine string) string {
	var nodes []string
	if id, ok := k.Brokers[machine]; ok {
		nodes = append(nodes, fmt.Sprint(id))
	}
	if id, ok := k.Controllers[machine]; ok {
		nodes = append(nodes, fmt.Sprintf("controller %d", id))
	}
	return strings.Join(nodes, ", ")
}

// disabledAlerts returns the sorted names of the alerts that a config disables.
func disabledAlerts(c config.Config) []string {
	if c.Monitoring == nil {
		return nil
	}
	alerts := c.Monitoring.Alerts
	return slices.DeleteFunc(slices.Sorted(maps.Keys(alerts)), func(name string) bool { return alerts[name] != monitoring.Off })
}
