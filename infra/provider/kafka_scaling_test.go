package provider

import (
	"context"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/infer"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/update"
)

func TestKafkaCreate_RefusesToDropABrokerOfItsPredecessor(t *testing.T) {
	env := registered(t, &Env{})
	old, inputs := childAt("old/kafka", "127.0.0.1")
	env.update.Stored.Add(old, inputs.Set("brokers", list(inputs.Get("brokers").AsArray().Get(0), property.New(object{"id": property.New(1.0)}))))
	provider := update.WithHandover(p.Provider{Create: func(ctx context.Context, _ p.CreateRequest) (p.CreateResponse, error) {
		_, err := newKafka(env).Create(ctx, infer.CreateRequest[KafkaArgs]{Inputs: KafkaArgs{Brokers: make([]KafkaBroker, 1)}})
		return p.CreateResponse{}, err
	}}, env.update)
	_, err := provider.Create(t.Context(), p.CreateRequest{Urn: urn("Kafka"), Properties: inputs})
	if err == nil || !strings.Contains(err.Error(), "cannot remove broker 1") {
		t.Errorf("got %v, want a refusal", err)
	}
}
