package state

import (
	"encoding/json"
	"errors"
	"fmt"

	"weir/provision/inventory"
	"weir/provision/kafka/security/certificate"
	"weir/provision/message/hint"
)

// CARotation is a CA rotation that is in progress.
type CARotation struct {
	// Phase is the current step: "trusted" (nodes and jobs trust the old and the new CA), "reissued" (they have
	// certificates of the new CA), or "dropped" (they no longer trust the old CA).
	Phase certificate.Phase `json:"phase"`
	// Complete is false if the step has not reached every node and job yet, or a later update has not finished.
	Complete bool `json:"complete"`
	// Applied is like Complete, but ignores later updates.
	Applied bool `json:"-"`
	// Next is the step that the user has to take next.
	Next string `json:"next"`
}

// String describes the phase.
func (r CARotation) String() string {
	step := map[certificate.Phase]string{
		certificate.Trusted:  "step 1 of 3 (trust both the old and the new CA)",
		certificate.Reissued: "step 2 of 3 (reissue the certificates)",
		certificate.Dropped:  "step 3 of 3 (drop the old CA)",
	}[r.Phase]
	if r.Complete {
		return step + " is complete"
	} else if r.Applied {
		return step + " was applied, but a later update has not finished"
	}
	return step + " is incomplete"
}

// CARotation returns the rotation that is in progress, or nil if there is none. The cluster is the stack's
// output, which only changes once every resource has been updated. option selects the stack in the suggested commands.
func (s State) CARotation(c inventory.Cluster, option string) *CARotation {
	declared, applied := s.declaredCA()
	bundle := declared.Authority.Certificate
	if bundle == "" || c.Kafka == nil || c.Kafka.TLS == nil || c.Kafka.TLS.Authority == "" {
		return nil
	}
	clients := c.Kafka.TLS.Authority
	r := CARotation{Phase: bundle.Phase(), Applied: bundle.AppliedIn(clients) && len(s.Waiting()) == 0}
	r.Complete = r.Applied && applied
	run := func(phase certificate.Phase, command string) string {
		if declared.inComponent {
			return "run pulumi up with " + certificate.PhaseVariable + "=" + string(phase)
		}
		return "run `ops " + command + "`"
	}
	switch {
	case r.Phase == certificate.Dropped && bundle.AppliedIn(clients):
		return nil
	case !r.Complete:
		r.Next = run(r.Phase, "up"+option)
	case r.Phase == certificate.Trusted:
		r.Next = "distribute the new CA bundle (`ops certificate" + option + " > ca.pem`) to all clients, then " + run(certificate.Reissued, "certificate"+option+" --reissue")
	default:
		r.Next = "replace all client certificates signed by the old CA, then " + run(certificate.Dropped, "certificate"+option+" --drop-old-ca")
	}
	return &r
}

// CheckRotationStep returns an error unless a phase is the next one, or the current one and incomplete. ownCA is
// the value of kafka.tls.authority.
func CheckRotationStep(current *CARotation, to certificate.Phase, ownCA, option string) error {
	switch {
	case current == nil && ownCA != "":
		return hint.Wrap(errors.New("no CA rotation is in progress, and the cluster uses your own CA"),
			"to start a rotation, put the new CA in %s and run `ops up%s`", ownCA, option)
	case current == nil && to != certificate.Trusted:
		return hint.Wrap(errors.New("no CA rotation is in progress"), "to start one, run `ops certificate%s --rotate-ca`", option)
	case current == nil,
		!current.Complete && current.Phase == to,
		current.Complete && current.Phase == certificate.Trusted && to == certificate.Reissued,
		current.Complete && current.Phase == certificate.Reissued && to == certificate.Dropped:
		return nil
	case to == certificate.Trusted:
		return hint.Wrap(fmt.Errorf("cannot create another CA while a rotation is in progress: %s", current), "%s", current.Next)
	}
	return hint.Wrap(fmt.Errorf("this is not the next step of the CA rotation: %s", current), "%s", current.Next)
}

// ClientBundle returns the CA certificates that clients of a cluster with TLS must trust. It has the new CA from the moment
// that a rotation starts, whereas the stack's output has it only once step 1 is complete.
func (s State) ClientBundle(c inventory.Cluster) string {
	declared, _ := s.declaredCA()
	if bundle := declared.Authority.Certificate; bundle.Phase() == certificate.Trusted && !bundle.AppliedIn(c.Kafka.TLS.Authority) {
		return string(bundle) + declared.Chain
	}
	return c.Kafka.TLS.Authority
}

// kafkaCA holds the properties of the Kafka resource that a CA rotation changes.
type kafkaCA struct {
	Authority struct {
		Certificate certificate.Bundle `json:"certificate"`
	} `json:"authority"`
	Chain string `json:"chain"`
	// inComponent is true if the brokers belong to a Cluster resource, which ops cannot update.
	inComponent bool
}

// declaredCA returns the most recently declared CA, and whether the change that declared it succeeded.
func (s State) declaredCA() (k kafkaCA, applied bool) {
	for _, text := range s.Pending {
		var operation struct {
			Resource Resource `json:"resource"`
		}
		if json.Unmarshal(text, &operation) == nil && operation.Resource.Kind() == "Kafka" {
			_ = json.Unmarshal(operation.Resource.Inputs, &k) // a cluster without TLS has no CA
			k.inComponent = operation.Resource.InComponent()
			return k, false
		}
	}
	for _, r := range s.Resources {
		if r.Kind() == "Kafka" {
			_ = json.Unmarshal(r.Outputs["authority"], &k.Authority)
			_ = json.Unmarshal(r.Outputs["chain"], &k.Chain)
			k.inComponent = r.InComponent()
			return k, r.Outputs["unfinished"] == nil
		}
	}
	return k, false
}
