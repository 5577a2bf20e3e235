package status

import (
	"strings"
	"testing"

	"weir/ops/internal/drive/state"
	"weir/provision/inventory"
	"weir/provision/kafka/procedure"
	"weir/provision/kafka/security/certificate"
)

func TestWriteUnfinished_ListsRemainingStepsOfCARotation(t *testing.T) {
	s := Status{CARotation: &state.CARotation{Phase: certificate.Trusted, Complete: true}}
	s.AddUnfinished(procedure.Observe(procedure.Facts{
		Applied:  inventory.Cluster{Kafka: &inventory.Kafka{}},
		Rotation: &procedure.Rotation{Completed: 1, Next: "run `ops certificate --reissue`"},
	}), nil)
	var out strings.Builder
	writeUnfinished(&out, s)
	const want = `
CA rotation: step 1 of 3 (trust both the old and the new CA) is complete
the CA rotation has not finished; remaining steps:
  1. reissue the certificates
  2. drop the old CA
` + "hint: run `ops certificate --reissue`\n"
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
}
