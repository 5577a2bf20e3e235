package stacks

import (
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/ops/internal/drive/state"
	"weir/provision/certificate"
)

func TestCheckRotationStep(t *testing.T) {
	const trusted, reissued, dropped = certificate.Trusted, certificate.Reissued, certificate.Dropped
	at := func(phase certificate.Phase, complete bool) *state.CARotation {
		return &state.CARotation{Phase: phase, Complete: complete}
	}
	for _, c := range []struct {
		name      string
		current   *state.CARotation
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
		err := checkRotationStep(c.current, c.to, stack.TLS{Authority: c.authority}, "")
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got error %v, want %q", c.name, err, c.want)
		}
	}
}
