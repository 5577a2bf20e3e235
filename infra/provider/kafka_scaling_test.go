package provider

import (
	"context"
	"strings"
	"testing"

	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
)

func TestKafkaCreate_RefusesToDropABrokerOfItsPredecessor(t *testing.T) {
	was := resource.NewPropertyMapFromMap(map[string]any{"brokers": []any{map[string]any{"id": 0}, map[string]any{"id": 1}}})
	ctx := context.WithValue(t.Context(), predecessorKey{}, resource.FromResourcePropertyMap(was))
	_, err := newKafka(&Env{}).Create(ctx, infer.CreateRequest[KafkaArgs]{Inputs: KafkaArgs{Brokers: make([]KafkaBroker, 1)}})
	if err == nil || !strings.Contains(err.Error(), "cannot remove broker 1") {
		t.Errorf("got %v, want a refusal", err)
	}
}
