package verify

import (
	"context"
	"fmt"
	"strings"
	"time"

	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/message/phrase"
	"weir/provision/zookeeper"
)

const (
	// singleProbeLimit is the timeout for checks that probe the machines only once.
	singleProbeLimit = 10 * time.Second
	// maxUsagePercent is the percentage of a resource limit that a service may use. The rest is headroom for
	// bursts, such as during an election.
	maxUsagePercent = 80
)

// openFiles holds the open file limit that each component's unit should have.
var openFiles = map[string]int64{inventory.ZooKeeperService: zookeeper.OpenFiles, inventory.KafkaService: kafka.OpenFiles, inventory.ControllerService: kafka.OpenFiles}

// checkLimits passes if each running process has a sufficient open file limit (`kafka.openFiles` for a broker, 100,000 for a
// controller, 16,384 for ZooKeeper, or less if the container engine enforces a lower limit) and uses at most 80% of that limit and of
// vm.max_map_count.
func checkLimits(ctx context.Context, c *checker, r *recorder) {
	r.setActivity("querying process resource limits")
	states, err := c.states(ctx, time.Time{})
	if err != nil {
		return
	}
	r.fail(c.unprobedMachines(states)...)
	processes := 0
	for _, s := range states {
		for _, u := range s.Services {
			if openFiles[u.Component] == 0 || u.PID == 0 {
				continue
			}
			if u.Process == nil || u.Process.Limit == 0 {
				r.fail(report.Unchecked(s.Name, "the limits of "+u.Unit, fmt.Errorf("/proc/%d is unreadable", u.PID)))
				continue
			}
			processes++
			r.addMachines(s.Name)
			r.fail(c.evalLimits(s, u)...)
			r.note("%s: %s uses %d of %d file descriptors and %d of %d memory maps", s.Name, u.Unit,
				u.Process.Files, u.Process.Limit, u.Process.Maps, s.Maps)
		}
	}
	r.summarize("open file limit is sufficient for %s", phrase.Count(processes, "process", "processes"))
}

func (c *checker) evalLimits(s status.Machine, u status.Service) (f []report.Finding) {
	add := func(found, expected, command string) {
		f = append(f, report.Finding{Machine: s.Name, Found: u.Unit + found, Expected: expected, Next: command})
	}
	want, onExhaustion := openFiles[u.Component], report.LogOf(c.machine(s.Name), u.Unit)
	if u.Component == inventory.KafkaService {
		want = max(want, int64(c.cluster.Kafka.OpenFiles))
		if want < s.Files {
			onExhaustion = "raise kafka.openFiles, and run " + report.Up
		}
	}
	want = status.MinKnown(want, s.Files) // a container engine may enforce a lower limit than the unit requests
	p := u.Process
	switch {
	case p.Limit < want:
		add(fmt.Sprintf(" has an open file limit of %d", p.Limit), fmt.Sprintf("at least %d", want),
			report.SSHTo(c.machine(s.Name), "systemctl cat "+u.Unit))
	case p.Files*100 > p.Limit*maxUsagePercent:
		add(fmt.Sprintf(" uses %d of %d file descriptors", p.Files, p.Limit), fmt.Sprintf("at most %d%% of the open file limit", maxUsagePercent), onExhaustion)
	}
	if s.Maps > 0 && p.Maps*100 > s.Maps*maxUsagePercent {
		add(fmt.Sprintf(" uses %d of %d memory maps", p.Maps, s.Maps), fmt.Sprintf("at most %d%% of vm.max_map_count", maxUsagePercent),
			report.SSHTo(c.machine(s.Name), "sysctl vm.max_map_count"))
	}
	return f
}

// unprobedMachines returns a finding for each machine that could not be probed, so that a check cannot pass by
// skipping it.
func (c *checker) unprobedMachines(states []status.Machine) (f []report.Finding) {
	for _, s := range states {
		if s.Err != nil {
			f = append(f, report.Finding{
				Machine: s.Name, Found: "cannot inspect the machine: " + strings.TrimPrefix(s.Err.Error(), "machine "+s.Name+" "),
				Expected: "a response over SSH", Next: report.SSHTo(c.machine(s.Name), ""),
			}.WithCause(s.Err, report.SomeMachine))
		}
	}
	return f
}
