package state

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/procedure"
	"weir/provision/remote"
)

// Attempt returns the update that has begun but not finished, or nil if the state shows none. failed is true if the
// caller knows of one, which may have failed between two resources and left no trace in the state.
func (s State) Attempt(failed bool) *procedure.Attempt {
	var a procedure.Attempt
	var declared []json.RawMessage // the arguments of the Kafka resource, newest first
	for _, r := range s.changing() {
		if r.Kind() == "Kafka" {
			declared = append(declared, r.Inputs)
		}
	}
	for _, w := range s.Waiting() {
		a.Deferred = append(a.Deferred, w.Machine)
	}
	if !failed && !s.Interrupted() && len(a.Deferred) == 0 {
		return nil
	}
	for _, r := range s.Resources {
		if r.Kind() == "Kafka" {
			var before []json.RawMessage
			_ = json.Unmarshal(r.Outputs["before"], &before) // absent after a finished change
			outputs, _ := json.Marshal(r.Outputs)            // they were decoded from JSON
			declared = append(append(declared, outputs), before...)
		}
	}
	for _, text := range declared {
		var k kafkaArgs
		if json.Unmarshal(text, &k) != nil || len(k.Brokers) == 0 { // encrypted, or not recorded
			break
		}
		a.Layouts = append(a.Layouts, k.layout())
		a.Adopts = k.Adopt && !s.Deployed()
	}
	return &a
}

// Interrupted reports whether the change of a resource has begun but not finished.
func (s State) Interrupted() bool {
	return len(s.changing()) > 0 || slices.ContainsFunc(s.Resources, func(r Resource) bool { return r.Outputs["unfinished"] != nil })
}

// RepairOutput is the stack output that holds the start time of a repair until an update succeeds.
const RepairOutput = "weir:repairStarted"

// RepairStarted returns the start of the unfinished repair, or the zero time.
func (s State) RepairStarted() (at time.Time) {
	_ = json.Unmarshal(s.Output(RepairOutput), &at) // usually absent
	return at
}

// Deployed reports whether an update has finished, which gives the stack its outputs.
func (s State) Deployed() bool {
	return slices.ContainsFunc(s.Resources, func(r Resource) bool { return r.Type == StackType && len(r.Outputs) > 0 })
}

// Touched returns the sorted machines that an update has set up or started to set up.
func (s State) Touched() []string {
	s.Resources = slices.Concat(s.Resources, s.changing())
	return slices.Sorted(maps.Keys(s.Machines("Host")))
}

// changing returns the desired resources of the pending operations.
func (s State) changing() (all []Resource) {
	for _, text := range s.Pending {
		var operation struct{ Resource Resource }
		if json.Unmarshal(text, &operation) == nil && strings.HasPrefix(operation.Resource.Type, "weir:") {
			all = append(all, operation.Resource)
		}
	}
	return all
}

// kafkaArgs holds the arguments of the Kafka resource that determine its layout.
type kafkaArgs struct {
	Brokers, Controllers []struct {
		Machine string
		ID      int32
		// InstanceID is not a string if the program has marked it as secret.
		Connection struct{ InstanceID any }
	}
	Voters, ZooKeeper []string
	Mode              kafka.Mode
	Release           struct{ Version string }
	TLS, Security     *struct{}
	Adopt             bool
}

func (k kafkaArgs) layout() procedure.Layout {
	d := kafka.Declaration{Spec: kafka.Spec{Version: k.Release.Version, Mode: k.Mode, ZooKeeper: k.ZooKeeper}, Hosts: map[string]remote.Host{}}
	d.Spec.Voters = k.Voters
	if k.TLS != nil {
		d.Spec.TLS = &kafka.TLS{}
	}
	if k.Security != nil {
		d.Spec.Security = &kafka.Security{}
	}
	for _, b := range k.Brokers {
		id, _ := b.Connection.InstanceID.(string)
		d.Spec.Brokers, d.Hosts[b.Machine] = append(d.Spec.Brokers, kafka.Broker{Machine: b.Machine, ID: b.ID}), remote.Host{InstanceID: id}
	}
	for _, c := range k.Controllers {
		d.Spec.Controllers = append(d.Spec.Controllers, kafka.Controller{Machine: c.Machine, ID: c.ID})
	}
	return procedure.DeclaredLayout(d)
}

// VerificationFailed returns when an update last failed the checks that follow its changes, or the zero time.
func (s State) VerificationFailed() (at time.Time) {
	for _, r := range s.Resources {
		if r.Kind() == "Verification" {
			_ = json.Unmarshal(r.Outputs["failedAt"], &at) // usually absent
		}
	}
	return at
}
