package adopt

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine/process"
)

const (
	// maxStartupTime is how long a server that is not listening yet is assumed to be starting. After an unclean
	// shutdown, log recovery has taken minutes on large disks.
	maxStartupTime = 15 * time.Minute
	// maxSettleTime is how long after a server's start the cluster may still be waiting for it to rejoin.
	maxSettleTime = 2 * time.Minute
	// tick is the unit of process start times in /proc/PID/stat; see proc(5).
	tick = 10 * time.Millisecond
)

// age returns how long a server has been running.
func (m Machine) age(j process.Java) time.Duration { return m.Uptime - time.Duration(j.Started)*tick }

// Starting describes the first server that has started but is not listening yet. It returns "" if no server is
// starting.
func Starting(machines []Machine) string {
	for _, m := range machines {
		for _, j := range m.Servers {
			if port := portOf(j); port > 0 && !j.InContainer && !j.Listens(port) && m.age(j) < maxStartupTime {
				return fmt.Sprintf("machine %s: %s started %s ago and is not listening on port %d yet", m.Name, j, m.age(j).Round(time.Second), port)
			}
		}
	}
	return ""
}

// RecentlyStarted reports whether a server started so recently that it may not have rejoined the cluster yet.
func RecentlyStarted(machines []Machine) bool {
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
