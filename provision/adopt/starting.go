package adopt

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/process"
)

const (
	// startsWithin is the time for which a server that does not listen is taken to be starting: a broker
	// that was not stopped well checks its logs first, which took minutes on large disks.
	maxStartupTime = 15 * time.Minute
	// settlesWithin is the time in which a cluster may still lack what a server that has just started
	// brings.
	maxSettleTime = 2 * time.Minute
	// tick is the unit of start times (proc(5), stat).
	tick = 10 * time.Millisecond
)

// age returns how long a server has run.
func (m Machine) age(j process.Java) time.Duration { return m.Uptime - time.Duration(j.Started)*tick }

// Starting returns the first server that does not listen yet, in words; empty where there is none.
func Starting(machines []Machine) string {
	for _, m := range machines {
		for _, j := range m.Servers {
			if port := portOf(j); port > 0 && !j.Elsewhere && !j.Listens(port) && m.age(j) < maxStartupTime {
				return fmt.Sprintf("machine %s: %s started %s ago, and does not listen on port %d yet", m.Name, j, m.age(j).Round(time.Second), port)
			}
		}
	}
	return ""
}

// Settling reports whether a server has started so lately that the cluster may still miss it.
func Settling(machines []Machine) bool {
	for _, m := range machines {
		for _, j := range m.Servers {
			if m.age(j) < maxSettleTime {
				return true
			}
		}
	}
	return false
}

// portOf returns the port of a server's first listener, or 0.
func portOf(j process.Java) int {
	settings, err := j.Settings()
	if err != nil || j.Config == "" {
		return 0
	}
	if j.Main != kafka.Main {
		return atoi(settings["clientPort"])
	}
	first, _, _ := strings.Cut(cmp.Or(settings["listeners"], "PLAINTEXT://:9092"), ",")
	l, _ := parseListener(strings.TrimSpace(first))
	return l.port
}
