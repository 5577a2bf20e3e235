package config

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"weir/ops/internal/opsconn"
	"weir/provision/kafka"
	"weir/provision/kafka/client/registry"
	"weir/provision/kafka/procedure/reconfigure"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/remote"
	"weir/provision/remote/parallel"
	"weir/provision/remote/timeout"
)

// unitTimeout keeps a machine that is down from delaying a change for long.
const unitTimeout = 5 * time.Second

// Store returns the access to the dynamic settings that needs no broker. A client's session has no such access.
func Store(s *opsconn.Session) reconfigure.Store {
	store := reconfigure.Store{Access: s.Access()}
	if !s.IsClient() {
		store.Peers = s.Peers()
	}
	if s.Cluster.ZooKeeper != nil {
		store.ZooKeeper = &registry.Registry{ZooKeeper: s.Cluster.ZooKeeperConnect(), Chroot: s.Cluster.Kafka.Chroot, Dialer: s}
	}
	return store
}

// Validate applies the rules of the stack file to dynamic broker settings, with the heap of each broker that they affect. It leaves
// a heap that it cannot read to the trial.
func Validate(ctx context.Context, s *opsconn.Session, of Subject, settings map[string]string) error {
	if len(settings) == 0 || s.IsClient() { // a client knows neither the version nor the heap
		return nil
	}
	brokers := s.Cluster.Kafka.Brokers
	affected := slices.DeleteFunc(slices.Sorted(maps.Keys(brokers)), func(name string) bool { return of.Name != "" && brokers[name] != of.Broker })
	for _, spec := range parallel.Map(affected, func(name string) kafka.Spec { return InstalledSpec(ctx, s, name) }) {
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			if why := Rejection(spec, name, settings[name]); why != "" {
				return fmt.Errorf("cannot set %s: %s", name, why)
			}
		}
	}
	return nil
}

// Rejection returns the reason why the stack file could not have a setting, or "".
func Rejection(spec kafka.Spec, name, value string) string {
	switch problems := kafka.ValidateDynamic(spec, name, value); {
	case len(problems) == 0:
		return ""
	case problems[0].Path == "heap":
		return "kafka.heap " + problems[0].Message
	default:
		return problems[0].Message
	}
}

// InstalledSpec returns the parts of a broker's spec that [kafka.ValidateDynamic] needs.
func InstalledSpec(ctx context.Context, s *opsconn.Session, name string) kafka.Spec {
	k := s.Cluster.Kafka
	spec := kafka.Spec{Version: k.Version, Mode: kafka.Mode(k.Mode)}
	if k.Controllers != nil {
		spec.Controllers = make([]kafka.Controller, len(k.Controllers.Members))
	}
	ctx, cancel := timeout.Limit(ctx, unitTimeout)
	defer cancel()
	out, _ := s.Run(ctx, name, remote.Script{Step: "read the broker's unit", Text: "cat -- " + remote.Quote(machine.UnitDir+"/"+k.Unit) + "\n", Root: true, Limit: 64 << 10})
	if service, err := systemd.Read(string(out.Stdout)); err == nil {
		spec.Heap, spec.JVMOptions = service.JVMSettings()
	}
	return spec
}
