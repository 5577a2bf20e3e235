package provider

import (
	"context"
	"slices"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/provision/kafka/client/adminpool"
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
// diff would leave the old addresses in the state, which is all that a refresh or a deletion receives.
func (e *Env) explainNewBrokers(ctx context.Context, stored, declared []BrokerRef) {
	if recorder.UnderCLI(ctx) && !slices.EqualFunc(stored, declared, func(a, b BrokerRef) bool { return a.Address == b.Address }) {
		e.update.brokersExplained.Do(func() {
			recorder.Note(ctx, "the diff ~brokers of topics and users only stores the new addresses in Pulumi's state")
		})
	}
}
