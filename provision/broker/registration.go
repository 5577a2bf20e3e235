package broker

import (
	"context"
	"maps"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Controllers returns all controllers that were ever registered. It asks one of them at its
// own address, host:port. Kafka forgets none by itself.
func (a Access) Controllers(ctx context.Context, address string) ([]Voter, error) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.Version, request.EndpointType = controllersVersion, controllerEndpoints
	raw, err := a.Exchange(ctx, address, request)
	if err != nil {
		return nil, err
	}
	response := raw.(*kmsg.DescribeClusterResponse)
	if err := responseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return nil, err
	}
	var all []Voter
	for _, c := range response.Brokers {
		all = append(all, Voter{ID: c.NodeID, Host: c.Host, Port: uint16(c.Port)})
	}
	return all, nil
}

// Fenced returns the ids of brokers that are registered and fenced, as the broker at an
// address, host:port, reports them. Kafka forgets none by itself. Brokers before 4.0 do not
// report them: sarama.ErrUnsupportedVersion.
func (a Access) Fenced(ctx context.Context, address string) ([]int32, error) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.Version, request.EndpointType, request.IncludeFencedBrokers = fencedVersion, brokerEndpoints, true
	raw, err := a.exchangeWithFallback(ctx, address, request, controllersVersion, func(r kmsg.Response) int16 { return r.(*kmsg.DescribeClusterResponse).ErrorCode })
	if err != nil {
		return nil, err
	}
	response := raw.(*kmsg.DescribeClusterResponse)
	if response.Version < fencedVersion {
		return nil, sarama.ErrUnsupportedVersion
	}
	if err := responseError(response.ErrorCode, response.ErrorMessage); err != nil {
		return nil, err
	}
	var all []int32
	for _, b := range response.Brokers {
		if b.IsFenced {
			all = append(all, b.NodeID)
		}
	}
	return all, nil
}

// Unregister has the cluster forget a broker that is gone for good, by way of the broker at an
// address, host:port. One that is not registered is no error.
func (a Access) Unregister(ctx context.Context, address string, id int32) error {
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = id
	raw, err := a.Exchange(ctx, address, request)
	if err != nil {
		return err
	}
	response := raw.(*kmsg.UnregisterBrokerResponse)
	if response.ErrorCode == notRegistered {
		return nil
	}
	return responseError(response.ErrorCode, response.ErrorMessage)
}

// notRegistered is BROKER_ID_NOT_REGISTERED, for which sarama has no name.
const notRegistered = 102

const (
	// fencedVersion is the first request that tells fenced brokers (KIP-1073, 4.0).
	fencedVersion   = 2
	brokerEndpoints = 1
	// controllersVersion is the first request that tells controllers (KIP-919, 3.7).
	controllersVersion  = 1
	controllerEndpoints = 2
)

// Register tells the active controller, at its own address, host:port, where a controller
// is reached and which levels of features it works with. Controllers do so themselves when
// they start: this is for one that does no more.
func (a Access) Register(ctx context.Context, address string, v Voter, levels map[string]Levels) error {
	request := kmsg.NewPtrControllerRegistrationRequest()
	request.ControllerID = v.ID
	request.Listeners = []kmsg.ControllerRegistrationRequestListener{{Name: v.Listener, Host: v.Host, Port: v.Port}}
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		request.Features = append(request.Features, kmsg.ControllerRegistrationRequestFeature{
			Name: name, MinSupportedVersion: levels[name].Min, MaxSupportedVersion: levels[name].Max,
		})
	}
	raw, err := a.Exchange(ctx, address, request)
	if err != nil {
		return err
	}
	response := raw.(*kmsg.ControllerRegistrationResponse)
	return responseError(response.ErrorCode, response.ErrorMessage)
}
