package rolling

import (
	"weir/provision/health"
	"weir/provision/kafka/rebuild"
)

// SuperviseRebuilds returns a value for [Roll.Rebuilds]. throttle is the declared limit, if any. r.Warn must be set.
func (r Roll) SuperviseRebuilds(throttle string) *rebuild.Supervisor {
	return &rebuild.Supervisor{
		Admin: r.Admin, Throttle: throttle, Brokers: r.Brokers, Disks: r.Disks,
		Warn: func(machine, text string) { r.Warn(machine, health.Findings{{Subject: "rebuild", Found: text}}) },
	}
}
