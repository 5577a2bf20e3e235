package restartgate

import (
	"cmp"
	"fmt"
	"time"

	"weir/provision/fleet"
	"weir/provision/kafka"
	"weir/provision/remote"
)

// defaultHookTimeout allows for a load balancer that drains its connections, which takes 300 s by default on AWS.
const defaultHookTimeout = 10 * time.Minute

// Pacing holds the stack file's keys for the restarts of brokers.
type Pacing struct {
	MinHealthySeconds, HookTimeoutSeconds int
	BeforeRestart, AfterRestart           string
	// Stack is passed to the hooks, which run in Dir.
	Stack, Dir string
}

// PacedBroker describes a broker to the hooks.
type PacedBroker struct {
	ID      int32
	Address string
	Host    remote.Host
}

// For returns the pacing of the brokers, which are keyed by machine.
func (p Pacing) For(brokers map[string]PacedBroker) fleet.Pacing {
	hook := func(command string) fleet.Hook {
		return fleet.Hook{Command: command, Dir: p.Dir, Timeout: cmp.Or(time.Duration(p.HookTimeoutSeconds)*time.Second, defaultHookTimeout)}
	}
	servers := map[string]fleet.PacedServer{}
	for machine, b := range brokers {
		servers[machine] = fleet.PacedServer{Host: b.Host, Env: []string{
			"WEIR_STACK=" + p.Stack, "WEIR_MACHINE=" + machine, "WEIR_ADDRESS=" + b.Address, fmt.Sprint("WEIR_BROKER_ID=", b.ID),
		}}
	}
	return fleet.Pacing{
		Servers: servers, Unit: kafka.Unit, MinHealthy: time.Duration(p.MinHealthySeconds) * time.Second,
		Before: hook(p.BeforeRestart), After: hook(p.AfterRestart),
	}
}

// InHook reports whether an environment belongs to a hook for one of the brokers, which are keyed by machine.
func InHook(getenv func(string) string, brokers map[string]int32) bool {
	id, declared := brokers[getenv("WEIR_MACHINE")]
	return declared && getenv("WEIR_BROKER_ID") == fmt.Sprint(id)
}
