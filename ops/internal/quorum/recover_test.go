package quorum

import (
	"testing"
	"time"

	"weir/ops/internal/app"
	"weir/provision/fleet/rollout"
	"weir/provision/remote/timeout"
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

func TestStepTimeout_DefaultFollowsSlow(t *testing.T) {
	for given, want := range map[time.Duration]time.Duration{rollout.DefaultTimeout: 3 * rollout.DefaultTimeout, time.Minute: time.Minute} {
		if got := (recoverFlags{timeout: given}).stepTimeout(timeout.With(t.Context(), 3)); got != want {
			t.Errorf("--timeout %s with --slow 3: got %s, want %s", given, got, want)
		}
	}
}
