package status

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/component/catalog"
	"weir/provision/inventory"
	"weir/provision/machine/mount"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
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
	// MissingReserves describes each data disk whose reserve is missing.
	MissingReserves []string `json:"missingReserves,omitempty"`
	// MyID is the content of ZooKeeper's myid file. It is empty if there is no such file.
	MyID string `json:"myid,omitempty"`
	// KafkaVersion is the Kafka version that the machine's broker or controller runs, or the installed one if
	// neither is running. It is empty if unknown.
	KafkaVersion string `json:"kafkaVersion,omitempty"`

	// Err is the error that Error describes. The fields below are then unknown, except for DataDirs.
	Err error `json:"-"`
	// Clock is the offset of the machine's clock from this host's clock.
	Clock Offset `json:"-"`
	// Files is the highest open file limit that a service can have, and Maps is the per-process limit on memory
	// maps. Zero means unknown.
	Files, Maps int64 `json:"-"`
	// Ports holds the TCP ports that have a listener, and Jobs the units of the jobs that run or start at boot.
	Ports map[int]bool `json:"-"`
	Jobs  []string     `json:"-"`
	// Network has the addresses of those listeners.
	Network Network `json:"-"`
	// ClusterID and BrokerID come from Kafka's meta.properties.
	ClusterID, BrokerID string `json:"-"`
	// DataDirs lists the declared data directories, and Mounts the mounts of these and of all recorded ones.
	DataDirs []string          `json:"-"`
	Mounts   []mount.Directory `json:"-"`
	// Reserves has the state of the reserve on each file system.
	Reserves []mount.Reserved `json:"-"`
}

// Service returns the service of a component.
func (m Machine) Service(component string) (Service, bool) {
	if i := slices.IndexFunc(m.Services, func(s Service) bool { return s.Component == component }); i >= 0 {
		return m.Services[i], true
	}
	return Service{}, false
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
	// Status is the text of the start check, while it holds the node back or if it has failed.
	Status string `json:"status,omitempty"`
	// Restarts counts automatic restarts by systemd. It does not include manual restarts.
	Restarts int `json:"restarts"`
	// SinceSeconds is how long the unit has been active.
	SinceSeconds float64 `json:"sinceSeconds,omitempty"`
	// KafkaVersion is the Kafka version that a running broker or controller has loaded.
	KafkaVersion string `json:"kafkaVersion,omitempty"`

	// Result and Enabled are the unit's Result and UnitFileState.
	Result, Enabled string `json:"-"`
	// Age is the time since the unit last became active, even if it has exited since. It is 0 if unknown.
	Age time.Duration `json:"-"`
	// Process is nil if the unit has no main process, or if that is unreadable.
	Process *Process `json:"-"`
	// CgroupFrozen is true after systemctl freeze.
	CgroupFrozen bool `json:"-"`
	// Optional is [inventory.Service.Optional].
	Optional bool `json:"-"`
}

// Process describes a unit's main process, as read from /proc.
type Process struct {
	// State is the state letter in /proc/PID/stat. "T" means that the process was stopped by a signal.
	State              string
	User               int64
	Limit, Files, Maps int64
	// JavaReplaced is true if the process has mapped a JVM file that is no longer on disk, or if its java command now
	// leads to another JVM. It is unknown if Maps is 0.
	JavaReplaced bool
}

// Running reports whether the unit is active and has a process.
func (s Service) Running() bool { return s.Active == "active" && s.Sub == "running" && s.PID > 0 }

// Waiting reports whether the start check holds the node back.
func (s Service) Waiting() bool { return s.Sub == unit.StartCheck }

// JavaReplaced reports whether the service runs a JVM that an update has replaced.
func (s Service) JavaReplaced() bool { return s.Process != nil && s.Process.JavaReplaced }

// Frozen reports whether the process is suspended. systemd still reports its unit as running.
func (s Service) Frozen() bool { return s.CgroupFrozen || s.Process != nil && s.Process.State == "T" }

// Restarting reports whether the unit has crashed and has not run long enough since to count as stable.
// It covers every state that a crash loop passes through.
func (s Service) Restarting() bool {
	switch s.Active {
	case "activating":
		return s.Restarts > 0 && !s.Waiting() || strings.HasPrefix(s.Sub, "auto-restart")
	case "deactivating":
		return s.exitedWithError()
	}
	return s.Running() && s.Age > 0 && !unit.Steady(s.Restarts, s.Age)
}

func (s Service) exitedWithError() bool { return s.Result != "" && s.Result != "success" }

// CrashLooping is like Restarting, and is also true once systemd has given up.
func (s Service) CrashLooping() bool { return s.Restarting() || s.Restarts > 0 && s.Active == "failed" }

// Down reports whether the unit should be running but is not.
func (s Service) Down() bool { return !s.Running() }

// Skipped reports whether the unit is down, but may only be missing a package without which an update succeeds.
func (s Service) Skipped() bool { return s.Optional && s.Active == "inactive" }

// State returns a short description of the unit's state.
func (s Service) State() string {
	switch {
	case !s.Known:
		return "unknown"
	case s.Load != "loaded":
		return s.Load
	case s.Sub == "" || s.Active == "active" && s.Sub == "running":
		return s.Active
	case s.exitedWithError():
		return s.Active + " (" + s.Sub + ", " + s.Result + ")"
	}
	return s.Active + " (" + s.Sub + ")"
}

// Machines probes all machines concurrently and returns their status in inventory order.
func Machines(ctx context.Context, s *opsconn.Session) []Machine {
	return parallel.Map(s.Cluster.Machines, func(m inventory.Machine) Machine { return Probe(ctx, s, m, nil) })
}

// Failing probes the machines that have a service, and reports whether it is stopped or crash-looping on every
// reachable one.
func Failing(ctx context.Context, s *opsconn.Session, service string) bool {
	machines := slices.DeleteFunc(slices.Clone(s.Cluster.Machines), func(m inventory.Machine) bool {
		return !slices.ContainsFunc(catalog.Services(s.Cluster, m.Name), func(v inventory.Service) bool { return v.Name == service })
	})
	return failing(parallel.Map(machines, func(m inventory.Machine) Machine { return Probe(ctx, s, m, nil) }), service)
}

// failing reports whether a service is known to be stopped or crash-looping on a machine, and is not known to work on
// another.
func failing(machines []Machine, service string) (failed bool) {
	for _, m := range machines {
		if v, _ := m.Service(service); v.Known {
			if failed = v.Down() || v.Restarting(); !failed {
				return false
			}
		}
	}
	return failed
}

// Cause returns Error for a message that already calls the machine unreachable.
func (m Machine) Cause() string { return strings.Replace(m.Error, ": unreachable: ", ": ", 1) }

// failure returns the state of a machine that could not be probed. If only sudo has failed, SSH has reached it.
func (m Machine) failure() string {
	if sudo, refused := errors.AsType[*remote.SudoError](m.Err); refused {
		return "no root access: " + sudo.Error()
	}
	return "unreachable: " + m.Cause()
}
