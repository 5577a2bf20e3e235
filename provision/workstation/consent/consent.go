// Package consent holds the user's confirmations of dangerous steps. They last for one run, so ops takes them from flags,
// and the provider from environment variables. An input would stay in the program, and also confirm the next such step.
//
// This package is not part of weir's public API.
package consent

import (
	"fmt"
	"slices"
	"strings"

	"weir/provision/kafka/data/expiry"
	"weir/provision/kafka/security/certificate"
)

// All represents every object. It is the value of a flag that takes no names.
const All = expiry.AllTopics

// Consent names the objects for which each step is confirmed.
type Consent struct {
	// AcceptDataLoss lists the topics whose last replicas may be lost along with a broker's data.
	AcceptDataLoss []string
	// ExpireRecords lists the topics whose records a change of settings may expire.
	ExpireRecords expiry.Consent
	// Finalize lists the clusters whose upgrade or migration may be made irreversible.
	Finalize []string
	// DisconnectClients lists the clusters whose unauthenticated ports may close while clients use them.
	DisconnectClients []string
	// Drain lists the machines whose brokers may be drained for their removal, and Rebalance the clusters whose new brokers may receive replicas.
	Drain, Rebalance []string
	// ReplaceMachines lists the machines that may be replaced although their data has no other replica.
	ReplaceMachines []string
	// AbandonMachines lists the machines that a removal may skip if they are unreachable.
	AbandonMachines []string
	// Unscanned lists the machines whose failed inspection does not block the restarts of other nodes.
	Unscanned []string
	// ReinstateCertificates lists the new users whose permissions may also apply to a removed user's certificates.
	ReinstateCertificates []string
	// CAPhase is the confirmed phase of a CA rotation. If it is empty, a rotation stays in its phase.
	CAPhase certificate.Phase
}

// Covers reports whether a list of a [Consent] includes an object.
func Covers(names []string, name string) bool {
	return slices.Contains(names, name) || slices.Contains(names, All)
}

// Finalizes reports whether finalizing is confirmed for any cluster.
func (c Consent) Finalizes() bool { return len(c.Finalize) > 0 }

// Kind describes how to fill one list of a [Consent].
type Kind struct {
	// Variable is the environment variable for the Pulumi CLI, and Object is the type of object that it lists.
	Variable, Object string
	// Wildcard is true if the variable accepts [All].
	Wildcard bool
	// Flag is the flag of ops up, or "". It confirms the step for all objects, unless TakesNames is true.
	Flag, Usage string
	TakesNames  bool
	// In returns the list.
	In func(*Consent) *[]string
}

// AbandonVariable fills [Consent.AbandonMachines]. ops up needs no flag for it, because its plan shows those machines.
const AbandonVariable = "WEIR_ABANDON_MACHINES"

// UnscannedUsage describes the flag for [Consent.Unscanned], which ops roll also has.
const UnscannedUsage = "restart other nodes although the files on these `machines` cannot be inspected; a damaged broker there can crash"

// Kinds describes every list of a [Consent].
func Kinds() []Kind {
	return []Kind{{
		Variable: "WEIR_ACCEPT_DATA_LOSS", Object: "topic", In: func(c *Consent) *[]string { return &c.AcceptDataLoss },
		Flag: "accept-data-loss", TakesNames: true,
		Usage: "`topics` whose records may be lost by starting a broker that is missing them, if no other replica can lead",
	}, {
		Variable: "WEIR_EXPIRE_RECORDS", Object: "topic", Wildcard: true, In: func(c *Consent) *[]string { return (*[]string)(&c.ExpireRecords) },
		Flag:  "yes-delete-data",
		Usage: "skip the confirmation prompt, let changed settings expire records, and delete the data of resources removed from the stack file, if deleteData was applied earlier",
	}, {
		Variable: "WEIR_FINALIZE", Object: "cluster", In: func(c *Consent) *[]string { return &c.Finalize },
		Flag:  "yes-finalize",
		Usage: "skip the confirmation prompt and run irreversible steps, such as finalizing an upgrade or a migration",
	}, {
		Variable: "WEIR_DISCONNECT_CLIENTS", Object: "cluster", In: func(c *Consent) *[]string { return &c.DisconnectClients },
		Flag:  "yes-disconnect-clients",
		Usage: "skip the confirmation prompt and close the unauthenticated ports for kafka.security even if anonymous clients are connected",
	}, {
		Variable: "WEIR_DRAIN", Object: "machine", In: func(c *Consent) *[]string { return &c.Drain },
		Flag: "drain", TakesNames: true,
		Usage: "`machines` whose removed brokers may be drained first, if kafka.balance is ask",
	}, {
		Variable: "WEIR_REBALANCE", Object: "cluster", In: func(c *Consent) *[]string { return &c.Rebalance },
		Flag:  "yes-rebalance",
		Usage: "skip the confirmation prompt and move replicas to new brokers, if kafka.balance is ask",
	}, {
		Variable: "WEIR_ALLOW_UNSCANNED", Object: "machine", In: func(c *Consent) *[]string { return &c.Unscanned },
		Flag: "allow-unscanned", TakesNames: true, Usage: UnscannedUsage,
	}, {
		Variable: "WEIR_REINSTATE_CERTIFICATES", Object: "user",
		In:   func(c *Consent) *[]string { return &c.ReinstateCertificates },
		Flag: "reinstate-certificates", TakesNames: true,
		Usage: "new `users` that may take a removed user's name, although that user's certificates then regain access",
	}, {
		Variable: "WEIR_REPLACE_MACHINES", Object: "machine", In: func(c *Consent) *[]string { return &c.ReplaceMachines },
	}, {
		Variable: AbandonVariable, Object: "machine", In: func(c *Consent) *[]string { return &c.AbandonMachines },
	}}
}

// FromEnvironment reads the variables, whose names are separated by commas or spaces.
func FromEnvironment(getenv func(string) string) (c Consent, err error) {
	for _, k := range Kinds() {
		names := strings.FieldsFunc(getenv(k.Variable), func(r rune) bool { return r == ',' || r == ' ' })
		if !k.Wildcard { // the step's refusal then lists the names
			names = slices.DeleteFunc(names, func(name string) bool { return name == All })
		}
		*k.In(&c) = names
	}
	switch c.CAPhase = certificate.Phase(getenv(certificate.PhaseVariable)); c.CAPhase {
	case "", certificate.Trusted, certificate.Reissued, certificate.Dropped:
		return c, nil
	}
	return Consent{}, fmt.Errorf("invalid %s value %q: expected trusted, reissued or dropped", certificate.PhaseVariable, c.CAPhase)
}
