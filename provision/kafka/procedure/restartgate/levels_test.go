package restartgate

import (
	"encoding/binary"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/brokertest"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/data/storage"
)

// controller is a fake controller that reports the known controller IDs and records registration requests.
type controller struct {
	known      []int32
	registered map[int32]map[string]int16
}

func (c *controller) listen(t *testing.T) (address string) { return brokertest.Listen(t, c.handle) }

func (c *controller) handle(request []byte) []byte {
	client := int(binary.BigEndian.Uint16(request[8:]))
	body := request[2+2+4+2+client+1:] // skip the API key, version, correlation ID, client ID and tags
	var resp kmsg.Response
	switch req := (&kmsg.ControllerRegistrationRequest{}); int16(binary.BigEndian.Uint16(request)) {
	case req.Key():
		if req.ReadFrom(body) != nil {
			return nil
		}
		c.registered[req.ControllerID] = map[string]int16{}
		for _, f := range req.Features {
			c.registered[req.ControllerID][f.Name] = f.MaxSupportedVersion
		}
		resp = &kmsg.ControllerRegistrationResponse{}
	default:
		all := &kmsg.DescribeClusterResponse{Version: 1}
		for _, id := range c.known {
			all.Brokers = append(all.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: id, Host: "10.0.0.1", Port: 9095})
		}
		resp = all
	}
	return resp.AppendTo([]byte{0, 0, 0, 1, 0})
}

func TestUpdateStaleControllers_ReregistersRemovedControllers(t *testing.T) {
	c := &controller{known: []int32{0, 1, 7, 3000}, registered: map[int32]map[string]int16{}}
	version := kafka.VersionOrDefault("4.4.0").In(kafka.KRaft)
	admin, err := cluster.NewAdmin([]string{"127.0.0.1:1"}, version, nil, nil) // this address is never dialed
	if err != nil {
		t.Fatal(err)
	}
	leader := map[string]storage.Format{"m2": {Voter: "1@" + c.listen(t)}}
	r := Roll{Mode: ManagedVoters, Admin: admin, Brokers: map[string]int32{"m1": 0, "m2": 1}, Formatting: storage.Formatting{Formats: leader}}
	dedicated := Roll{Admin: admin, Brokers: map[string]int32{"m1": 5}, Controllers: map[string]int32{"m2": 1}, Mode: managedControllers, Formatting: r.Formatting}
	if at, _, err := dedicated.leaderEndpoint(cluster.View{Quorum: &adminapi.Quorum{Leader: 1}}); err != nil || !strings.HasPrefix(at, "127.0.0.1:") {
		t.Errorf("a leader that is no broker: got %q, %v", at, err)
	}
	v := cluster.View{Quorum: &adminapi.Quorum{Leader: 1, Voters: []adminapi.QuorumReplica{{ID: 0}, {ID: 1}}, Observers: []adminapi.QuorumReplica{{ID: 7}}}}
	if err := r.updateStaleControllers(t.Context(), v); err != nil {
		t.Fatal(err)
	}
	var ids []int32
	for id := range c.registered {
		ids = append(ids, id)
	}
	if !slices.Equal(ids, []int32{3000}) || c.registered[3000]["metadata.version"] != version.Levels["metadata.version"].Max {
		t.Errorf("got %v, want controller 3000 alone, which neither votes nor follows, with the levels of Kafka 4.4.0", c.registered)
	}
}

func TestRaises_NotInSameRunAsSoftwareUpgrade(t *testing.T) {
	for _, c := range []struct {
		name               string
		version            kafka.Version
		finalise, upgraded bool
		want               bool
	}{
		{"the software was upgraded before", kafka.VersionOrDefault("4.4.0").In(kafka.KRaft), true, false, true},
		{"no confirmation", kafka.VersionOrDefault("4.4.0").In(kafka.KRaft), false, false, false},
		{"this run upgrades the software", kafka.VersionOrDefault("4.4.0").In(kafka.KRaft), true, true, false},
		{"ZooKeeper mode", kafka.VersionOrDefault("3.9.2").In(kafka.ZooKeeper), true, false, false},
	} {
		admin, err := cluster.NewAdmin(nil, c.version, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := (Roll{Admin: admin, Levels: Levels{Finalize: c.finalise, Upgraded: c.upgraded}}).raises(); got != c.want {
			t.Errorf("%s: raises levels: %t, want %t", c.name, got, c.want)
		}
	}
}

func TestLevelSteps_MarkedIrreversible(t *testing.T) {
	steps := LevelSteps([]kafka.Level{{Feature: "metadata.version", Is: 21, Can: 33}})
	if len(steps) != 1 || steps[0].String() != "change feature level metadata.version (from 21 to 33, irreversible)" {
		t.Errorf("got %v", steps)
	}
}
