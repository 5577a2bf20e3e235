package status

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/connection"
	"weir/provision/catalog"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/mount"
	"weir/provision/parallel"
	"weir/provision/remote"
	"weir/provision/timeout"
	"weir/provision/unit"
)

const (
	// machineTimeout bounds connecting to and probing one machine.
	machineTimeout = 6 * time.Second
	// maxOutputBytes limits the output of the probe script, which prints about 200 bytes per unit, and the mounts.
	maxOutputBytes = 256<<10 + mount.MaxOutputBytes
)

// Machine is the status of one machine and the services declared on it.
type Machine struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	// Reachable is true if the machine responded over SSH. Otherwise, Error gives the reason.
	Reachable bool   `json:"reachable"`
	Error     string `json:"error,omitempty"`
	// UptimeSeconds is the time since the machine booted. Load is its one-minute load average.
	UptimeSeconds float64   `json:"uptimeSeconds,omitempty"`
	Load          float64   `json:"load"`
	Disks         []Disk    `json:"disks,omitempty"`
	Services      []Service `json:"services"`
	// WrongMounts lists the data directories whose disk is not mounted, or that are on an unexpected mount.
	WrongMounts []WrongMount `json:"wrongMounts,omitempty"`
	// MyID is the content of ZooKeeper's myid file. It is empty if there is no such file.
	MyID string `json:"myid,omitempty"`
	// KafkaVersion is the Kafka version that the machine's broker or controller runs, or the installed one if
	// neither is running. It is empty if unknown.
	KafkaVersion string `json:"kafkaVersion,omitempty"`
}

// Service is a systemd unit.
type Service struct {
	// Component is the name of the service, such as "zookeeper", or the name of the job.
	Component string `json:"component"`
	Unit      string `json:"unit"`
	// Known is true if the machine reported a state for this unit.
	Known bool `json:"known"`
	// Load, Active and Sub are systemd's unit states, such as "loaded", "active" and "running".
	Load   string `json:"load,omitempty"`
	Active string `json:"active,omitempty"`
	Sub    string `json:"sub,omitempty"`
	PID    int    `json:"pid,omitempty"`
	// Restarts counts automatic restarts by systemd. It does not include manual restarts.
	Restarts int `json:"restarts"`
	// SinceSeconds is how long the unit has been active.
	SinceSeconds float64 `json:"sinceSeconds,omitempty"`
	// KafkaVersion is the Kafka version that a running broker or controller has loaded.
	KafkaVersion string `json:"kafkaVersion,omitempty"`

	optional bool
}

// Running reports whether the unit is active and has a process.
func (s Service) Running() bool { return s.Active == "active" && s.Sub == "running" && s.PID > 0 }

// Restarting reports whether the unit is running now but crashed recently and may crash again.
func (s Service) Restarting() bool {
	return s.Running() && s.SinceSeconds > 0 && !unit.Steady(s.Restarts, s.since())
}

// CrashLooping reports whether the unit keeps exiting and being restarted by systemd.
func (s Service) CrashLooping() bool {
	return s.Restarts > 0 && (s.Active == "activating" || s.Active == "failed" || s.Restarting())
}

func (s Service) since() time.Duration { return time.Duration(s.SinceSeconds * float64(time.Second)) }

// Down reports whether the unit should be running but is not.
func (s Service) Down() bool { return !s.Running() && !(s.optional && s.Active == "inactive") }

// State returns a short description of the unit's state.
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

// Machines probes all machines concurrently and returns their status in inventory order.
func Machines(ctx context.Context, s *connection.Session) []Machine {
	return parallel.Map(s.Cluster.Machines, func(m inventory.Machine) Machine { return probeMachine(ctx, s, m) })
}

// Failing probes the machines that have a service, and reports whether it is stopped or crash-looping on every
// reachable one.
func Failing(ctx context.Context, s *connection.Session, service string) bool {
	machines := slices.DeleteFunc(slices.Clone(s.Cluster.Machines), func(m inventory.Machine) bool {
		return !slices.ContainsFunc(catalog.Services(s.Cluster, m.Name), func(v inventory.Service) bool { return v.Name == service })
	})
	return failing(parallel.Map(machines, func(m inventory.Machine) Machine { return probeMachine(ctx, s, m) }), service)
}

// failing reports whether a service is known to be stopped or crash-looping on a machine, and is not known to work on
// another.
func failing(machines []Machine, service string) (failed bool) {
	for _, m := range machines {
		for _, v := range m.Services {
			if v.Component != service || !v.Known {
				continue
			}
			if failed = v.Down() || v.Restarting(); !failed {
				return false
			}
		}
	}
	return failed
}

func probeMachine(ctx context.Context, s *connection.Session, m inventory.Machine) Machine {
	ctx, cancel := timeout.Limit(ctx, machineTimeout)
	defer cancel()
	q := probeFor(s.Cluster, m.Name)
	found := Machine{Name: m.Name, Address: m.Address, Services: q.services}
	result, err := s.Run(ctx, m.Name, remote.Script{
		Step: "inspect services", Text: q.script(), Root: true, Limit: maxOutputBytes,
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

// probe lists what to collect from one machine.
type probe struct {
	services []Service
	disks    []Disk // data directories
	myid     string // path of the myid file; empty if there is no ZooKeeper member
	home     string // Kafka installation directory; empty if there is no broker or controller
}

func probeFor(c inventory.Cluster, machine string) probe {
	var q probe
	for _, service := range catalog.Services(c, machine) {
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

// script returns a read-only script that collects everything in one round trip. Each output line starts with a
// keyword, except for systemd's "Key=value" lines.
func (q probe) script() string {
	var b strings.Builder
	b.WriteString("export LC_ALL=C\n" +
		"read -r up idle </proc/uptime && echo \"uptime $up\"\n" +
		"read -r load rest </proc/loadavg && echo \"load $load\"\n" +
		// A container reports its host's uptime, so also fetch the time at which its systemd started.
		"echo \"booted $(systemctl show --value -p UserspaceTimestampMonotonic)\"\n")
	var dirs []string
	for i, d := range q.disks {
		dirs = append(dirs, d.Path)
		fmt.Fprintf(&b, "echo \"disk %d $(stat -f -c '%%S %%b %%a' %s 2>/dev/null)\"\n", i, remote.Quote(d.Path))
	}
	b.WriteString(mount.Script(dirs...))
	if q.myid != "" {
		fmt.Fprintf(&b, "echo \"myid $(head -c 16 %s 2>/dev/null | tr -cd '0-9A-Za-z')\"\n", remote.Quote(q.myid))
	}
	if q.home != "" {
		b.WriteString(kafka.VersionFunctions)
		fmt.Fprintf(&b, "echo \"installed $(installed_version %s)\"\n", remote.Quote(q.home+"/libs"))
	}
	for i, s := range q.services {
		if s.Component == inventory.KafkaService || s.Component == inventory.ControllerService {
			fmt.Fprintf(&b, "echo \"runs %d $(running_version \"$(systemctl show --value -p MainPID -- %s)\")\"\n", i, remote.Quote(s.Unit))
		}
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

// Cause returns Error for a message that already calls the machine unreachable.
func (m Machine) Cause() string { return strings.Replace(m.Error, ": unreachable: ", ": ", 1) }
