package kafkatest

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/client/registry/registrytest"
	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// Fake is a cluster and its machines that no call to a guard changes for the next one, and that record the requests and scripts they receive.
// Its only partition has a replica on each of the first two brokers. It dials only its own loopback listeners.
type Fake struct {
	// Running describes the cluster as it currently runs.
	Running kafka.Spec
	// Down lists the machines whose servers are stopped, and Empty the machines without data.
	Down, Empty []string
	// BrokerFile, if set, is the content of every broker's properties file, and ControllerFile that of a migration controller
	// next to each.
	BrokerFile, ControllerFile string
	// Offline is true if the partition has no leader, and the first broker is its last known leader.
	Offline bool
	// Levels holds the finalized feature levels.
	Levels map[string]int16
	// Znodes holds the content of ZooKeeper, by path.
	Znodes map[string]string

	Trace
	ensemble registrytest.Ensemble
	// listeners maps the addresses in Running to loopback addresses.
	listeners map[string]string
}

// Start starts the servers and returns an Admin for them.
func (f *Fake) Start(t *testing.T, version kafka.Version) *cluster.Admin {
	t.Helper()
	f.Running, f.listeners = f.Running.WithDefaults(), map[string]string{}
	for i, address := range f.Running.Bootstrap() {
		if b := f.Running.Brokers[i]; !slices.Contains(f.Down, b.Machine) {
			f.listeners[address] = remotetest.Serve(t, func(conn net.Conn) {
				serveRequests(conn, func(req kmsg.Request) kmsg.Response { return f.respond(b, req) })
			})
			if tls := f.Running.TLS; tls != nil { // weir uses the inter-broker listener once authentication is declared
				f.listeners[net.JoinHostPort(b.Address, strconv.Itoa(tls.BrokersPort))] = f.listeners[address]
			}
		}
	}
	if all, port := f.Running.RunningControllers(); len(all) > 0 { // only the leader, which keeps the trace deterministic
		if f.Running.TLS != nil { // the port that weir uses once authentication is declared
			port = kafka.DefaultControllersPort
		}
		f.listeners[net.JoinHostPort(all[0].Address, strconv.Itoa(port))] = remotetest.Serve(t, func(conn net.Conn) {
			serveRequests(conn, func(req kmsg.Request) kmsg.Response {
				f.add("controller "+kmsg.NameForKey(req.Key()), "")
				return f.respond(kafka.Broker{}, req)
			})
		})
	}
	for path, data := range f.Znodes {
		f.ensemble.Put(path, data)
	}
	version.Negotiates = false
	a, err := cluster.NewAdmin(f.Running.Bootstrap(), version, f, nil)
	must(t, err)
	t.Cleanup(func() { _ = a.Close() })
	return a
}

// DialContext connects to a running server.
func (f *Fake) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if slices.Contains(f.Running.ZooKeeper, address) {
		f.add("ZooKeeper", "")
		return f.ensemble.DialContext(ctx, network, address)
	}
	target, listens := f.listeners[address]
	if !listens {
		return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ECONNREFUSED}
	}
	return remotetest.LoopbackDialer{}.DialContext(ctx, network, target)
}

// serveRequests handles the Kafka requests on a connection until it is closed.
func serveRequests(conn net.Conn, respond func(kmsg.Request) kmsg.Response) {
	for {
		var size uint32
		if binary.Read(conn, binary.BigEndian, &size) != nil {
			return
		}
		frame := make([]byte, size)
		if _, err := io.ReadFull(conn, frame); err != nil {
			return
		}
		req := kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
		req.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
		header, body := slices.Clone(frame[4:8]), frame[10+binary.BigEndian.Uint16(frame[8:]):] // the body follows the client ID
		if req.IsFlexible() {
			body = body[1:] // no tagged fields
			if req.Key() != kmsg.ApiVersions.Int16() {
				header = append(header, 0)
			}
		}
		if req.ReadFrom(body) != nil {
			return
		}
		response := respond(req).AppendTo(header)
		if _, err := conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(response))), response...)); err != nil {
			return
		}
	}
}

// respond returns a broker's response, which is empty for most requests. Clients send metadata requests at
// will, so a fetch of the cluster's state is recorded as "view" when it reads the topic's settings.
func (f *Fake) respond(b kafka.Broker, req kmsg.Request) kmsg.Response {
	response := req.ResponseKind()
	switch r := response.(type) {
	case *kmsg.ApiVersionsResponse:
		for name, level := range f.Levels {
			r.FinalizedFeatures = append(r.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: name, MaxVersionLevel: level})
		}
	case *kmsg.MetadataResponse:
		f.describeCluster(r)
	case *kmsg.DescribeQuorumResponse:
		f.describeQuorum(r)
	case *kmsg.DescribeConfigsResponse:
		for _, resource := range req.(*kmsg.DescribeConfigsRequest).Resources {
			r.Resources = append(r.Resources, f.describeConfigs(b, resource))
		}
	case *kmsg.DescribeTopicPartitionsResponse:
		f.add(kmsg.NameForKey(req.Key()), "")
		if f.Offline {
			p := kmsg.DescribeTopicPartitionsResponseTopicPartition{LastKnownELR: []int32{f.Running.Brokers[0].ID}}
			r.Topics = []kmsg.DescribeTopicPartitionsResponseTopic{{Topic: kmsg.StringPtr("t"), Partitions: []kmsg.DescribeTopicPartitionsResponseTopicPartition{p}}}
		}
	case *kmsg.ListOffsetsResponse:
		f.add(kmsg.NameForKey(req.Key()), "")
		if f.Offline {
			r.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "t", Partitions: make([]kmsg.ListOffsetsResponseTopicPartition, 1)}}
		}
	case *kmsg.RemoveRaftVoterResponse:
		f.add(kmsg.NameForKey(req.Key()), "")
		f.mu.Lock()
		defer f.mu.Unlock()
		f.removed = append(f.removed, req.(*kmsg.RemoveRaftVoterRequest).VoterID)
	default:
		f.add(kmsg.NameForKey(req.Key()), "")
	}
	return response
}

func (f *Fake) describeCluster(r *kmsg.MetadataResponse) {
	p := kmsg.MetadataResponseTopicPartition{Leader: f.Running.Brokers[1].ID} // not the preferred leader, so that elections are recorded
	for i, address := range f.Running.Bootstrap() {
		b := f.Running.Brokers[i]
		if i < 2 {
			p.Replicas, p.ISR = append(p.Replicas, b.ID), append(p.ISR, b.ID)
		}
		if !slices.Contains(f.Down, b.Machine) {
			host, text, _ := net.SplitHostPort(address)
			port, _ := strconv.Atoi(text)
			r.Brokers = append(r.Brokers, kmsg.MetadataResponseBroker{NodeID: b.ID, Host: host, Port: int32(port)})
		}
	}
	r.ControllerID, r.ClusterID = p.Leader, kmsg.StringPtr(fakeClusterID)
	if f.Offline {
		p.Leader, p.ISR = -1, nil
	}
	r.Topics = []kmsg.MetadataResponseTopic{{Topic: kmsg.StringPtr("t"), Partitions: []kmsg.MetadataResponseTopicPartition{p}}}
}

const fakeClusterID = "AAAAAAAAAAAAAAAAAAAAAQ"

func (f *Fake) describeQuorum(r *kmsg.DescribeQuorumResponse) {
	voters, _ := f.Running.RunningControllers()
	if len(voters) == 0 {
		voters = f.Running.ExpectedVoters()
	}
	p := kmsg.DescribeQuorumResponseTopicPartition{LeaderID: voters[0].ID}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range voters {
		if slices.Contains(f.removed, c.ID) {
			continue
		}
		voter := kmsg.DescribeQuorumResponseTopicPartitionReplicaState{ReplicaID: c.ID, ReplicaDirectoryID: directoryOf(c.ID), LastCaughtUpTimestamp: 1}
		if slices.Contains(f.Down, c.Machine) {
			voter.LastCaughtUpTimestamp = -1
		}
		p.CurrentVoters = append(p.CurrentVoters, voter)
	}
	r.Topics = []kmsg.DescribeQuorumResponseTopic{{Partitions: []kmsg.DescribeQuorumResponseTopicPartition{p}}}
}

func directoryOf(id int32) adminapi.DirectoryID { return adminapi.DirectoryID{1, byte(id)} }

func (f *Fake) describeConfigs(b kafka.Broker, asked kmsg.DescribeConfigsRequestResource) kmsg.DescribeConfigsResponseResource {
	settings := kafka.MinISRKey + "=1"
	switch {
	case asked.ResourceType == kmsg.ConfigResourceTypeTopic:
		f.add("view", "")
	case asked.ResourceName == "": // the cluster-wide settings
		settings = ""
	default:
		f.add("DescribeConfigs", b.Machine)
		settings = f.Running.ServerProperties(b).String()
	}
	r := kmsg.DescribeConfigsResponseResource{ResourceType: asked.ResourceType, ResourceName: asked.ResourceName}
	for line := range strings.Lines(settings) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok && (len(asked.ConfigNames) == 0 || slices.Contains(asked.ConfigNames, name)) {
			r.Configs = append(r.Configs, kmsg.DescribeConfigsResponseResourceConfig{Name: name, Value: &value, Source: kmsg.ConfigSourceStaticBrokerConfig})
		}
	}
	return r
}

// Machine returns one of the cluster's machines.
func (f *Fake) Machine(name string) remote.Runner {
	return remotetest.New(name).On(func(remote.Script) bool { return true }, func(s remote.Script, _ []byte) (remote.Result, error) {
		label, id, dir := name, int32(-1), f.Running.Layout.DataDir
		for _, b := range f.Running.Brokers {
			if b.Machine == name {
				id = b.ID
			}
		}
		if controllerDir := f.Running.ControllerLayout().DataDir; s.Step == "inspect the node" && strings.Contains(s.Text, controllerDir) {
			label, id, dir = name+"/controller", kafka.ControllerID(id), controllerDir
			for _, c := range f.Running.Controllers {
				if c.Machine == name {
					id = c.ID
				}
			}
		}
		f.add(s.Step, label)
		return remote.Result{Stdout: []byte(f.output(s.Step, name, dir, id))}, nil
	})
}

// output returns the output of a script on a machine whose node has the given directory and ID.
func (f *Fake) output(step, machine, dir string, id int32) string {
	empty := slices.Contains(f.Empty, machine)
	switch {
	case step == "inspect the broker's data directories" && empty:
		return "0 0 0"
	case step == "inspect the broker's data directories":
		return "1 0 0"
	case step == "inspect the node" && !empty:
		text := fmt.Sprintf("formatted\t%s\t%s\t%d\t%s\nrecords\t%[1]s\ninstalled\nstate\t", dir, fakeClusterID, id, directoryOf(id))
		if dir == f.Running.Layout.DataDir {
			return text + "active\n" + ConfigLine(cmp.Or(f.BrokerFile, "process.roles="+f.Running.BrokerNode(kafka.Broker{Machine: machine, ID: id}).Roles.String()))
		}
		if f.ControllerFile == "" {
			return text + "inactive\n"
		}
		return text + "active\n" + ConfigLine(f.ControllerFile)
	case step == "inspect the node's files":
		return fmt.Sprintf("node\t%d\t1\t1\nend\n", id)
	case step == "inspect the mounts":
		return "end\n"
	case step == "reading the boot id":
		return "790dc28f-4fd3-4709-b307-0eac4f6d9369-15 no\n"
	}
	return ""
}

// ConfigLine returns the line in which the observation of a node reports the content of its properties file.
func ConfigLine(content string) string {
	return "config\t" + base64.StdEncoding.EncodeToString([]byte(content)) + "\n"
}
