package quorum

import (
	"testing"
	"time"

	"weir/ops/internal/app"
	"weir/provision/rollout"
)

func TestResumeCommand_KeepsFlags(t *testing.T) {
	lost := []string{"b", "c"}
	for want, f := range map[string]recoverFlags{
		"": {Consent: &app.Consent{}, lost: lost, timeout: rollout.DefaultTimeout},
		" --timeout 1m30s --yes --accept-data-loss": {Consent: &app.Consent{Yes: true}, lost: lost, acceptDataLoss: true, timeout: 90 * time.Second},
	} {
		if got, want := f.resumeCommand(), "ops quorum recover --lost b --lost c"+want; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
