// Package review summarizes the change between two revisions of a stack file, without a cluster or its state.
//
// The effect and the risks of each key come from the components' tables of changes, and the restarts from the same
// comparison of desired states that a plan uses. Every difference is listed, and a risk is dropped only if the two
// files prove that it does not apply. A change that weir cannot interpret has every risk.
//
// A pull request therefore needs no secret. A key or Kafka setting that is not known to be harmless needs review, because a
// list of dangerous ones is never complete.
package review

import (
	"slices"

	"weir/infra/stack/config"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/machine/properties"
)

// Summary describes what changes between two revisions of a stack file.
type Summary struct {
	// Differences lists every change. It is empty if the revisions are equivalent.
	Differences []Difference `json:"differences"`
	// Services lists the services that restart or stop because their files change. A difference with restarts set can
	// restart others too, for example for a new certificate or plugin.
	Services []Service `json:"services"`
}

// Difference is one change between two revisions of a stack file.
type Difference struct {
	// Key is the path of what changes, with list entries identified by name, such as topics[orders].partitions. It can also
	// be a secret, a file, or "ACLs of USER".
	Key string `json:"key"`
	// Action is add, remove or change.
	Action string `json:"action"`
	// From is the old value. It is omitted if the key was unset, or if its value is not shown.
	From string `json:"from,omitempty"`
	// To is the new value, like from.
	To string `json:"to,omitempty"`
	// Effect is live, rolls, steps or refused, as in the stack file reference, or unknown.
	Effect config.How `json:"effect"`
	// Restarts is true if the change can restart a server, a job or a connector.
	Restarts bool `json:"restarts"`
	// Data is true if the change can delete, expire or abandon data.
	Data bool `json:"data"`
	// Access is true if the change can affect who has access, or which code runs with weir's credentials.
	Access bool `json:"access"`
	// Unknown is true if weir cannot interpret the change, as for a connector's setting or a script. The fields data
	// and access are then true.
	Unknown bool `json:"unknown"`
	// Note explains the effect.
	Note string `json:"note,omitempty"`
}

// NeedsReview reports whether the change is refused, or is not known to leave data and access as they are.
func (d Difference) NeedsReview() bool { return d.Data || d.Access || d.Effect == config.Refused }

// Service is a systemd unit that a change interrupts.
type Service struct {
	// Unit is the name of the unit, such as weir-kafka.service.
	Unit string `json:"unit"`
	// Action is restart or stop.
	Action string `json:"action"`
	// Machines lists the machines on which that happens.
	Machines []string `json:"machines"`
	// Pacing describes the healthy period and the hooks of each restart. It is omitted unless they are declared.
	Pacing []string `json:"pacing,omitempty"`
}

// Values of Difference.Action.
const (
	added   = "add"
	removed = "remove"
	changed = "change"
)

// Revision is one version of a stack file.
type Revision struct {
	Config config.Config
	File   []byte
}

// Compare summarizes a change. touched lists the repository's files that differ, relative to the project directory.
func Compare(before, after Revision, touched []string) Summary {
	machines := compareMachines(before.Config, after.Config)
	was, now := withoutUnsetSecrets(before, after)
	all := slices.Concat(compareKeys(was, now, machines), compareACLs(before.Config, after.Config),
		comparePrefixes(before.Config, after.Config), compareOutsideCluster(before.File, after.File), usedFiles(after.Config, after.File, touched))
	return Summary{Differences: append([]Difference{}, all...), Services: withPacing(machines.services, after.Config.Kafka)}
}

// withPacing adds the declared pacing to the restart of the brokers.
func withPacing(services []Service, k *config.Kafka) []Service {
	for i, s := range services {
		if k != nil && s.Unit == kafka.Unit && s.Action == "restart" {
			pacing := rollout.Conditions{MinHealthySeconds: k.MinHealthySeconds, BeforeHook: k.BeforeRestart, AfterHook: k.AfterRestart}
			services[i].Pacing = pacing.Lines(func(command string) string { return properties.MaskEmbedded(command, config.Redacted) })
		}
	}
	return services
}

// Incomparable returns the summary of a change to a file whose effects cannot be determined.
func Incomparable(file, reason string) Summary {
	return Summary{Differences: []Difference{unknown(file, changed, reason)}, Services: []Service{}}
}

// unknown returns a difference that has every risk, so that a script that checks only one of them does not pass it.
func unknown(key, action, note string) Difference {
	return Difference{Key: key, Action: action, Effect: "unknown", Restarts: true, Data: true, Access: true, Unknown: true, Note: note}
}
