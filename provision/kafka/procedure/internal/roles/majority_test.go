package roles

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

// A controller that lagged when the step was planned may be needed by the time of its restart.
func TestAdmitGates_KeepMajorityOfDedicatedControllers(t *testing.T) {
	change := changeTo(layout(3, "", "456"))
	fake := &kafkatest.Fake{Running: change.Spec, Down: []string{"m6"}}
	change.Roll.Admin = fake.Start(t, kafka.VersionOrDefault(change.Spec.Version).In(kafka.KRaft))
	g := change.newAdmitGates("cluster", []string{"m5", "m6"})
	if err := g.CanStop(t.Context(), "m5"); err == nil || !strings.Contains(err.Error(), "only 1 of the other voters") {
		t.Errorf("got %v for a voter that the majority needs", err)
	}
	if err := g.CanStop(t.Context(), "m6"); err != nil {
		t.Errorf("got %v for the voter that is down", err)
	}
}
