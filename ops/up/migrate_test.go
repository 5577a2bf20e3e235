package up

import (
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/ops/app"
	"weir/ops/drive"
	"weir/provision/kafka"
)

func TestNextStep_NoRollbackOnceFinalizing(t *testing.T) {
	s := &app.Opened{Stack: &drive.Stack{Name: "prod"}, Config: stack.Config{Kafka: &stack.Kafka{Mode: string(kafka.KRaft)}}}
	for _, c := range []struct {
		phases map[string]kafka.Phase
		want   string
	}{
		{map[string]kafka.Phase{"a": kafka.Copying, "b": kafka.Migrated}, "to continue: bin/ops up --stack prod"},
		{map[string]kafka.Phase{"a": kafka.Doubled, "b": kafka.Migrated}, "it cannot be rolled back to ZooKeeper any more; to continue: take the section zookeeper out of Pulumi.prod.yaml where it is there, and run bin/ops up --stack prod --yes-finish"},
	} {
		if got := nextStep(s, c.phases); !strings.HasSuffix(got, c.want) {
			t.Errorf("%v: got %q, want it to end in %q", c.phases, got, c.want)
		}
	}
}
