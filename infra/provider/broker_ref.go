package provider

import (
	"context"
	"fmt"
	"slices"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/adapter"
	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/message/hint"
)

// BrokerRef holds a broker's client address, and the SSH connection to tunnel through if that address is not
// directly reachable.
type BrokerRef struct {
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The broker's address, as host:port. In a secured cluster, this is the address of the inter-broker
	// listener.
	Address string `pulumi:"address"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
	// The path of a properties file on the broker's machine with the inter-broker credentials, if the brokers
	// require a certificate or a password. weir authenticates with the same credentials.
	Properties *string `pulumi:"properties,optional"`
}

func brokersAt(refs ...BrokerRef) (all []adminpool.Broker) {
	for _, b := range refs {
		all = append(all, adminpool.Broker{Address: b.Address, Host: b.Connection.Host(b.Machine), Properties: value(b.Properties)})
	}
	return all
}

func redactBrokers(a recorder.Recorder, brokers []BrokerRef) {
	for _, b := range brokers {
		h := b.Connection.Host(b.Machine)
		a.OnHosts(h)
		a.RedactHost(h)
	}
}

// explainNewBrokers tells a user of the Pulumi CLI, once, why a change of the brokers updates every topic and user. Hiding that
// diff would leave the old addresses in the state, and a refresh or a deletion receives only the state.
func (e *Env) explainNewBrokers(ctx context.Context, stored, declared []BrokerRef) {
	if e.Driver == PulumiCLI && !slices.EqualFunc(stored, declared, func(a, b BrokerRef) bool { return a.Address == b.Address }) {
		e.update.BrokersExplained.Do(func() {
			recorder.Note(ctx, "the diff ~brokers of topics and users only stores the new addresses in Pulumi's state")
		})
	}
}

// clusterID queries the brokers of a topic or a user, unless its state records the id. The id is empty before Kafka 0.10.1.
func (e *Env) clusterID(ctx context.Context, properties property.Map) (string, error) {
	if recorded := adapter.TextAt(properties, clusterIDKey); recorded != "" {
		return recorded, nil
	}
	admin, err := adapter.Decode[TopicArgs](properties).admin(ctx, e)
	if err != nil {
		return "", err
	}
	ctx, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	view, err := admin.View(ctx)
	return view.ClusterID, err
}

// warnOfDuplicate warns if another resource declares the same topic or user.
func (e *Env) warnOfDuplicate(ctx context.Context, req p.CheckRequest) {
	if other := e.duplicateOf(req.Urn, req.Inputs); other != "" {
		recorder.Warn(ctx, fmt.Sprintf("resource %s also declares %s, so each update can revert the other's changes\n%s",
			other.Name(), adapter.TextAt(req.Inputs, "name"), hint.Line("remove one of the two resources from the program")))
	}
}

// duplicateOf ignores unknown inputs, which could belong to another cluster.
func (e *Env) duplicateOf(urn resource.URN, inputs property.Map) resource.URN {
	if property.New(inputs).HasComputed() {
		return ""
	}
	for other, its := range e.update.Declared.With(update.Identity{Kind: update.KindOf(urn), Name: adapter.TextAt(inputs, "name")}) {
		if other != urn && (usesClient(urn, inputs) && usesClient(other, its) || update.Overlap(update.ByBroker(inputs), update.ByBroker(its))) {
			return other
		}
	}
	return ""
}
