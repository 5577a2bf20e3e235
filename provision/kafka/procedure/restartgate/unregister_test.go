package restartgate

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
)

// registrations starts a fake KRaft broker that reports the given brokers as fenced. It returns its address and
// a record of the brokers that get unregistered.
func registrations(t *testing.T, fenced ...int32) (address string, unregistered *[]int32) {
	t.Helper()
	unregistered = &[]int32{}
	return brokertest.Listen(t, func(request []byte) []byte {
		client := int(binary.BigEndian.Uint16(request[8:]))
		body := request[2+2+4+2+client+1:] // skip the API key, version, correlation ID, client ID and tags
		header := []byte{0, 0, 0, 1, 0}
		req := &kmsg.UnregisterBrokerRequest{}
		if int16(binary.BigEndian.Uint16(request)) == req.Key() {
			if req.ReadFrom(body) != nil {
				return nil
			}
			*unregistered = append(*unregistered, req.BrokerID)
			return (&kmsg.UnregisterBrokerResponse{}).AppendTo(header)
		}
		all := &kmsg.DescribeClusterResponse{Version: 2, Brokers: []kmsg.DescribeClusterResponseBroker{{NodeID: 1}, {NodeID: 2}}}
		for _, id := range fenced {
			all.Brokers = append(all.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: id, IsFenced: true})
		}
		return all.AppendTo(header)
	}), unregistered
}

func TestUnregisterFenced_OnlyRemovedBrokers(t *testing.T) {
	for _, c := range []struct {
		name   string
		fenced []int32
		want   []int32
	}{
		{"no fenced brokers", nil, nil},
		{"removed broker", []int32{4}, []int32{4}},
		{"declared broker that is down", []int32{3}, nil},
		{"broker with replicas", []int32{5}, nil},
		{"broker that has just rejoined", []int32{6}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			address, unregistered := registrations(t, c.fenced...)
			admin, err := cluster.NewAdmin([]string{address}, kafka.VersionOrDefault("4.4.0").In(kafka.KRaft), nil, nil)
			if err != nil {
				t.Fatal(err)
			}
			v := kafkatest.View(kafkatest.Partition(func(p *cluster.Partition) { p.Replicas = []int32{1, 5} }))
			v.Brokers = map[int32]string{1: address, 2: address, 6: address}
			r := Roll{Admin: admin, Brokers: map[string]int32{"m1": 1, "m2": 2, "m3": 3}}
			if err := r.unregisterFenced(t.Context(), v); err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(*unregistered, c.want) {
				t.Errorf("unregistered %v, want %v", *unregistered, c.want)
			}
		})
	}
}
