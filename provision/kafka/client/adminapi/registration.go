package adminapi

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Controllers returns every controller that has ever registered, because Kafka never unregisters one
// automatically. address must be a controller's host:port.
func (a Access) Controllers(ctx context.Context, address string) ([]Voter, error) {
	response, err := a.describeControllers(ctx, address)
	if err != nil {
		return nil, err
	}
	var all []Voter
	for _, c := range response.Brokers {
		all = append(all, Voter{ID: c.NodeID, Host: c.Host, Port: uint16(c.Port)})
	}
	return all, nil
}

// KnownLeader returns the ID of the leader that the controller at address (host:port) follows, or -1 if it knows none.
// That node may have failed since.
func (a Access) KnownLeader(ctx context.Context, address string) (int32, error) {
	response, err := a.describeControllers(ctx, address)
	if err != nil {
		return -1, err
	}
	return response.ControllerID, nil
}

func (a Access) describeControllers(ctx context.Context, address string) (*kmsg.DescribeClusterResponse, error) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.Version, request.EndpointType = controllersVersion, controllerEndpoints
	return Call[*kmsg.DescribeClusterResponse](ctx, a, address, request)
}

// Fenced returns the IDs of the fenced brokers, as reported by the broker at address (host:port). Kafka never
// unregisters them automatically. For brokers before 4.0, it returns sarama.ErrUnsupportedVersion.
func (a Access) Fenced(ctx context.Context, address string) ([]int32, error) {
	request := kmsg.NewPtrDescribeClusterRequest()
	request.Version, request.EndpointType, request.IncludeFencedBrokers = fencedVersion, brokerEndpoints, true
	response, err := Call[*kmsg.DescribeClusterResponse](ctx, a, address, request, controllersVersion)
	if response != nil && response.Version < fencedVersion {
		return nil, sarama.ErrUnsupportedVersion
	} else if err != nil {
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

// Unregister removes the registration of a decommissioned broker, through the broker at address (host:port). It
// succeeds if the broker is not registered.
func (a Access) Unregister(ctx context.Context, address string, id int32) error {
	request := kmsg.NewPtrUnregisterBrokerRequest()
	request.BrokerID = id
	_, err := Call[*kmsg.UnregisterBrokerResponse](ctx, a, address, request)
	if !errors.Is(err, sarama.ErrBrokerIDNotRegistered) {
		return err
	}
	return nil
}

// UnregisterController removes the registration of a controller that no longer runs, through the broker at address
// (host:port). It succeeds if the controller is not registered. Kafka does not check that the node has left the quorum.
func (a Access) UnregisterController(ctx context.Context, address string, id int32) error {
	request := kmsg.NewPtrUnregisterControllerRequest()
	request.ControllerID = id
	_, err := Call[*kmsg.UnregisterControllerResponse](ctx, a, address, request)
	if !errors.Is(err, sarama.ErrControllerIDNotRegistered) {
		return err
	}
	return nil
}

const (
	// fencedVersion is the first DescribeCluster version that reports fenced brokers (KIP-1073, 4.0).
	fencedVersion   = 2
	brokerEndpoints = 1
	// controllersVersion is the first DescribeCluster version that reports controllers (KIP-919, 3.7).
	controllersVersion  = 1
	controllerEndpoints = 2
)

// Register registers a controller's endpoint and supported feature levels with the active controller at address
// (host:port). Controllers register themselves at startup, so this is only for one that no longer exists.
func (a Access) Register(ctx context.Context, address string, v Voter, levels map[string]Levels) error {
	request := kmsg.NewPtrControllerRegistrationRequest()
	request.ControllerID = v.ID
	request.Listeners = []kmsg.ControllerRegistrationRequestListener{{Name: v.Listener, Host: v.Host, Port: v.Port}}
	for _, name := range slices.Sorted(maps.Keys(levels)) {
		request.Features = append(request.Features, kmsg.ControllerRegistrationRequestFeature{
			Name: name, MinSupportedVersion: levels[name].Min, MaxSupportedVersion: levels[name].Max,
		})
	}
	_, err := Call[*kmsg.ControllerRegistrationResponse](ctx, a, address, request)
	return err
}
