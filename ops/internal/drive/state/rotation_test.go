package state

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
	"time"

	"weir/provision/inventory"
	"weir/provision/kafka/security/certificate"
)

func TestCARotation(t *testing.T) {
	var cas [3]string
	for i := range cas {
		ca, err := certificate.NewCA("lab", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		cas[i] = ca.Certificate
	}
	old, root := certificate.Bundle(cas[0]), cas[2]
	trusted := old.RotateTo(cas[1])
	reissued, _ := trusted.Advance(certificate.Reissued)
	dropped, _ := reissued.Advance(certificate.Dropped)
	const resume = "is incomplete; run `ops up --stack lab`"
	for _, c := range []struct {
		name                     string
		saved, pending, finished certificate.Bundle
		outputs, step, want      string
		// clients is the bundle for clients, if it is not the finished one.
		clients certificate.Bundle
	}{
		{name: "no rotation", saved: old, finished: old},
		{name: "an unrelated change failed", saved: old, finished: old, outputs: `, "unfinished": "x"`},
		{name: "step 1 killed", saved: old, pending: trusted, finished: old, step: "step 1", want: resume, clients: trusted},
		{name: "step 1 failed", saved: trusted, finished: old, outputs: `, "unfinished": "x"`, step: "step 1", want: resume, clients: trusted},
		{name: "step 1", saved: trusted, finished: trusted, step: "step 1", want: "`ops certificate --stack lab --reissue`"},
		{name: "deferred machine", saved: trusted, finished: trusted, outputs: `, "waiting": {"m1": "off"}`, step: "step 1", want: resume},
		{name: "step 2 not applied to jobs", saved: reissued, finished: trusted, step: "step 2", want: resume},
		{name: "step 2", saved: reissued, finished: reissued, step: "step 2", want: "`ops certificate --stack lab --drop-old-ca`"},
		{name: "a later update killed", saved: reissued, pending: reissued, finished: reissued, step: "step 2", want: "a later update has not finished; run `ops up --stack lab`"},
		{name: "step 3 failed", saved: dropped, finished: reissued, outputs: `, "unfinished": "x"`, step: "step 3", want: resume},
		{name: "step 3", saved: dropped, finished: dropped},
	} {
		t.Run(c.name, func(t *testing.T) {
			pending := ""
			if c.pending != "" {
				pending = fmt.Sprintf(`{"resource": {"type": "weir:index:Kafka", "inputs": {"authority": {"certificate": %q}, "chain": %q}}}`, c.pending, root)
			}
			s, err := Parse(fmt.Appendf(nil, `{"checkpoint": {"latest": {"pending_operations": [%s], "resources": [
				{"type": "weir:index:Kafka", "outputs": {"authority": {"certificate": %q, "privateKey": {"ciphertext": "x"}}, "chain": %q%s}}]}}}`, pending, c.saved, root, c.outputs))
			if err != nil {
				t.Fatal(err)
			}
			got, cluster := "", inventory.Cluster{Kafka: &inventory.Kafka{TLS: &inventory.TLS{Authority: string(c.finished) + root}}}
			if bundle := s.ClientBundle(cluster); bundle != string(cmp.Or(c.clients, c.finished))+root {
				t.Errorf("got the wrong bundle for clients:\n%s", bundle)
			}
			if r := s.CARotation(cluster, " --stack lab"); r != nil {
				got = r.String() + "; " + r.Next
			}
			if (got == "") != (c.want == "") || !strings.HasPrefix(got, c.step) || !strings.HasSuffix(got, c.want) {
				t.Errorf("got %q, want %q ... %q", got, c.step, c.want)
			}
			s.Resources[0].Parent, s.Pending = "urn:pulumi:lab::shop::weir:index:Cluster::events", nil
			if r := s.CARotation(cluster, ""); r != nil && !strings.Contains(r.Next, "run pulumi up with WEIR_CA_ROTATION=") {
				t.Errorf("in a Cluster resource: got the next step %q, want pulumi up", r.Next)
			}
		})
	}
}

func TestCheckRotationStep(t *testing.T) {
	const trusted, reissued, dropped = certificate.Trusted, certificate.Reissued, certificate.Dropped
	at := func(phase certificate.Phase, complete bool) *CARotation {
		return &CARotation{Phase: phase, Complete: complete}
	}
	for _, c := range []struct {
		name      string
		current   *CARotation
		to        certificate.Phase
		authority string
		want      string
	}{
		{"start", nil, trusted, "", ""},
		{"start with your own CA", nil, trusted, "issuer.pem", "put the new CA in issuer.pem"},
		{"nothing to continue", nil, dropped, "", "--rotate-ca"},
		{"resume", at(trusted, false), trusted, "", ""},
		{"start twice", at(trusted, true), trusted, "", "cannot create another CA"},
		{"reissue", at(trusted, true), reissued, "issuer.pem", ""},
		{"reissue too early", at(trusted, false), reissued, "", "is incomplete"},
		{"skip reissuing", at(trusted, true), dropped, "", "not the next step"},
		{"drop too early", at(reissued, false), dropped, "", "is incomplete"},
		{"drop", at(reissued, true), dropped, "", ""},
	} {
		err := CheckRotationStep(c.current, c.to, c.authority, "")
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got error %v, want %q", c.name, err, c.want)
		}
	}
}
