package restartgate

import (
	"strings"
	"testing"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

// A broker that starts without the static voter list that the others use cannot find a controller.
func TestMayStart_RejectsDroppingStaticVoterList(t *testing.T) {
	r, machines := newFakeRoll(t, holdsMetadata+"listed\n", holdsMetadata+"listed\n", holdsMetadata+"listed\n")
	r.Admin = kafkatest.RefusingAdmin(t, kafka.DefaultVersion)
	starts := []rollout.Start{{Machine: "m1"}, {Machine: "m2"}, {Machine: "m3"}}
	if _, err := r.MayStart(t.Context(), starts); err == nil || !strings.Contains(err.Error(), "add "+kafka.VotersKey+" back to kafka.config") {
		t.Errorf("got %v, want it refused", err)
	}
	for name, f := range r.Formats {
		f.StaticQuorum = true
		r.Formats[name] = f
	}
	if _, err := r.MayStart(t.Context(), starts); err != nil {
		t.Errorf("with the list: got %v", err)
	}
	if got := formats(machines); len(got) > 0 {
		t.Errorf("a question formatted %v", got)
	}
}
