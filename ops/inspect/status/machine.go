package status

import (
	"context"
	"fmt"
	"strings"
	"time"

	"weir/ops/connect"
	"weir/provision/inventory"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/timeout"
	"weir/provision/unit"
)

const (
	// machineTimeout bounds reaching and asking one machine.
	machineTimeout = 6 * time.Second
	// answerLimit bounds a machine's answer in bytes; it sends some 200 a unit.
	maxOutputBytes = 256 << 10
)

// Machine is one machine and the services declared on it.
type Machine struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	// Reachable says that SSH works and the machine answered; Error says why not.
	Reachable bool   `json:"reachable"`
	Error     string `json:"error,omitempty"`
	// UptimeSeconds is since its boot; Load is the mean over one minute.
	UptimeSeconds float64   `json:"uptimeSeconds,omitempty"`
	Load          float64   `json:"load"`
	Disks         []Disk    `json:"disks,omitempty"`
	Services      []Service `json:"services"`
	// MyID is the content of ZooKeeper's file myid; empty without one.
	MyID string `json:"myid,omitempty"`
	// KafkaVersion is that of the software of its broker and controller; empty where it is not told.
	KafkaVersion string `json:"kafkaVersion,omitempty"`
}

// Service is a systemd unit.
type Service struct {
	// Component is the service's name, "zookeeper", or the job's.
	Component string `json:"component"`
	Unit      string `json:"unit"`
	// Known says that the machine answered for this unit at all.
	Known bool `json:"known"`
	// Load, Active and Sub are systemd's words: "loaded", "active", "running".
	Load   string `json:"load,omitempty"`
	Active string `json:"active,omitempty"`
	Sub    string `json:"sub,omitempty"`
	PID    int    `json:"pid,omitempty"`
	// Restarts counts systemd's own restarts of it, not those by hand.
	Restarts int `json:"restarts"`
	// SinceSeconds is the time for which it has been active.
	SinceSeconds float64 `json:"sinceSeconds,omitempty"`

	optional bool
}

// Running says that the unit is active and has a process.
func (s Service) Running() bool { return s.Active == "active" && s.Sub == "running" && s.PID > 0 }

// Restarting says that it runs, and may soon end again, as it did before.
func (s Service) Restarting() bool {
	return s.Running() && s.SinceSeconds > 0 && !unit.Steady(s.Restarts, s.since())
}

// Falls says that systemd starts it again and again, as it ends by itself.
func (s Service) CrashLooping() bool {
	return s.Restarts > 0 && (s.Active == "activating" || s.Active == "failed" || s.Restarting())
}

func (s Service) since() time.Duration { return time.Duration(s.SinceSeconds * float64(time.Second)) }

// Down says that it should run and does not.
func (s Service) Down() bool { return !s.Running() && !(s.optional && s.Active == "inactive") }

// State returns the unit's state in a word or three.
func (s Service) State() string {
	switch {
	case !s.Known:
		return "unknown"
	case s.Load != "loaded":
		return s.Load
	case s.Sub == "" || s.Active == "active" && s.Sub == "running":
		return s.Active
	}
	return s.Active + " (" + s.Sub + ")"
}

// Machines asks all machines at once; the result is in the inventory's order.
func Machines(ctx context.Context, s *connect.Session) []Machine {
	return parallel.Map(s.Cluster.Machines, func(m inventory.Machine) Machine { return probeMachine(ctx, s, m) })
}

func probeMachine(ctx context.Context, s *connect.Session, m inventory.Machine) Machine {
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	q := probeFor(s.Cluster, m.Name)
	found := Machine{Name: m.Name, Address: m.Address, Services: q.services}
	result, err := s.Run(ctx, m.Name, remote.Script{
		Step: "look at services", Text: q.script(), Root: true, Limit: maxOutputBytes,
	})
	if err == nil {
		err = q.parse(result.Stdout, &found)
	}
	if err != nil {
		found.Error = err.Error()
		return found
	}
	found.Reachable = true
	return found
}

// question names what one machine is asked for.
type probe struct {
	services []Service
	disks    []Disk // of data directories
	myid     string // path of the file; empty without a member
	home     string // of Kafka's software; empty without a broker or controller
}

func probeFor(c inventory.Cluster, machine string) probe {
	var q probe
	for _, service := range c.Services(machine) {
		q.services = append(q.services, Service{Component: service.Name, Unit: service.Unit, optional: service.Optional})
		for _, dir := range service.DataDirs {
			if dir != "" {
				q.disks = append(q.disks, Disk{Path: dir, component: service.Name})
			}
		}
		switch service.Name {
		case inventory.ZooKeeperService:
			q.myid = strings.TrimRight(c.ZooKeeper.DataDir, "/") + "/myid"
		case inventory.KafkaService, inventory.ControllerService:
			q.home = c.Kafka.Home
		}
	}
	return q
}

// script asks everything in one go and changes nothing. Each part's lines begin
// with its own word, except systemd's, which come as "Key=value".
func (q probe) script() string {
	var b strings.Builder
	b.WriteString("export LC_ALL=C\n" +
		"read -r up idle </proc/uptime && echo \"uptime $up\"\n" +
		"read -r load rest </proc/loadavg && echo \"load $load\"\n" +
		// A container has its host's uptime, and a start of its own.
		"echo \"booted $(systemctl show --value -p UserspaceTimestampMonotonic)\"\n")
	for i, d := range q.disks {
		fmt.Fprintf(&b, "echo \"disk %d $(stat -f -c '%%S %%b %%a' %s 2>/dev/null)\"\n", i, remote.Quote(d.Path))
	}
	if q.myid != "" {
		fmt.Fprintf(&b, "echo \"myid $(head -c 16 %s 2>/dev/null | tr -cd '0-9A-Za-z')\"\n", remote.Quote(q.myid))
	}
	if q.home != "" {
		fmt.Fprintf(&b, "echo \"home $(readlink -f -- %s 2>/dev/null | head -c 256)\"\n", remote.Quote(q.home))
	}
	if len(q.services) > 0 {
		b.WriteString("systemctl show --no-pager -p Id,LoadState,ActiveState,SubState,MainPID,NRestarts,ActiveEnterTimestampMonotonic --")
		for _, s := range q.services {
			b.WriteString(" " + remote.Quote(s.Unit))
		}
		b.WriteString("\n")
	}
	b.WriteString("echo end\n")
	return b.String()
}
