package up

import (
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
	"weir/provision/kafka"
)

func TestNextStep_NoRollbackOnceFinalizing(t *testing.T) {
	s := &app.OpenedStack{
		Stack:  &drive.Stack{Name: "prod"},
		Config: config.Config{Kafka: &config.Kafka{Mode: string(kafka.KRaft)}},
	}
	for _, c := range []struct {
		phases map[string]kafka.Phase
		want   string
	}{
		{map[string]kafka.Phase{"a": kafka.Copying, "b": kafka.Migrated}, "to resume it, run `ops up --stack prod`"},
		{map[string]kafka.Phase{"a": kafka.Doubled, "b": kafka.Migrated}, "a rollback to ZooKeeper is no longer possible; to continue, make sure that Pulumi.prod.yaml has no zookeeper section and run `ops up --stack prod --yes-finalize`"},
	} {
		if got := nextStep(s, c.phases); !strings.HasSuffix(got, c.want) {
			t.Errorf("%v: got %q, want it to end in %q", c.phases, got, c.want)
		}
	}
}
