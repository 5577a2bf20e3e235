package model

import (
	"cmp"
	"encoding/binary"
	"io"
	"net"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Kafka's error codes.
const (
	unknownTopicOrPartition     = 3
	leaderNotAvailable          = 5
	notLeaderOrFollower         = 6
	requestTimedOut             = 7
	clusterAuthorizationFailed  = 31
	invalidRequest              = 42
	policyViolation             = 44
	securityDisabled            = 54
	listenerNotFound            = 72
	preferredLeaderNotAvailable = 80
	electionNotNeeded           = 84
	invalidUpdateVersion        = 95
	duplicateVoter              = 126
	voterNotFound               = 127
)

// call is one request to a node.
type call struct {
	*World
	node      *node
	listener  listener
	principal string
}

// handler serves one type of request, up to a version.
type handler struct {
	maxVersion int16
	handle     func(call, kmsg.Request) kmsg.Response
}

func handles[R kmsg.Request](maxVersion int16, handle func(call, R) kmsg.Response) handler {
	return handler{maxVersion, func(c call, r kmsg.Request) kmsg.Response { return handle(c, r.(R)) }}
}

// handlers holds the requests that the model serves, except ApiVersions, which lists them.
var handlers = map[kmsg.Key]handler{
	kmsg.Metadata:                     handles(12, call.metadata),
	kmsg.CreateTopics:                 handles(7, call.createTopics),
	kmsg.ListOffsets:                  handles(9, call.listOffsets),
	kmsg.DescribeLogDirs:              handles(4, call.describeLogDirs),
	kmsg.DescribeTopicPartitions:      handles(0, call.describeTopicPartitions),
	kmsg.ElectLeaders:                 handles(2, call.electLeaders),
	kmsg.ListPartitionReassignments:   handles(0, call.listReassignments),
	kmsg.AlterPartitionAssignments:    handles(0, call.alterReassignments),
	kmsg.ListGroups:                   handles(4, call.listGroups),
	kmsg.DescribeGroups:               handles(3, call.describeGroups),
	kmsg.DescribeConfigs:              handles(4, call.describeConfigs),
	kmsg.IncrementalAlterConfigs:      handles(1, call.alterConfigs),
	kmsg.DescribeQuorum:               handles(2, call.describeQuorum),
	kmsg.AddRaftVoter:                 handles(0, call.addVoter),
	kmsg.RemoveRaftVoter:              handles(0, call.removeVoter),
	kmsg.DescribeCluster:              handles(2, call.describeCluster),
	kmsg.UnregisterBroker:             handles(0, call.unregisterBroker),
	kmsg.UnregisterController:         handles(0, call.unregisterController),
	kmsg.ControllerRegistration:       handles(0, call.registerController),
	kmsg.UpdateFeatures:               handles(1, call.updateFeatures),
	kmsg.DescribeACLs:                 handles(3, call.describeACLs),
	kmsg.DeleteACLs:                   handles(3, call.deleteACLs),
	kmsg.DescribeUserSCRAMCredentials: handles(0, call.describePasswords),
}

// kraftRequests lists the requests on which a broker in ZooKeeper mode closes the connection.
var kraftRequests = []kmsg.Key{kmsg.DescribeQuorum, kmsg.AddRaftVoter, kmsg.RemoveRaftVoter, kmsg.UnregisterBroker}

// serve responds to the requests on a connection until the client closes it or the node's process exits.
func (l *link) serve(conn net.Conn) {
	defer conn.Close()
	c := l.call
	if c.principal == "" && c.node.usesTLS(c.listener.name) {
		var err error
		if conn, c.principal, err = accept(conn, l.stores, l.clientAuth()); err != nil {
			return
		}
	}
	c.principal = cmp.Or(c.principal, anonymous)
	for {
		request, correlation := readRequest(conn)
		if request == nil {
			return
		}
		c.receive(&c.Requests)
		c.orderThrottles(request)
		response, lost := c.respond(request)
		l.timedOut.Store(lost)
		if response == nil || lost || writeResponse(conn, correlation, response) != nil {
			return
		}
	}
}

// respond returns nil if the node would close the connection. lost is true if the client would wait in vain.
func (c call) respond(request kmsg.Request) (response kmsg.Response, lost bool) {
	defer c.enter()()
	h, known := handlers[kmsg.Key(request.Key())]
	switch u := c.node.machine.units[c.node.unit]; {
	case c.severed || u == nil || u.node != c.node:
		return nil, false
	case u.frozen:
		return nil, true
	case c.node.inZooKeeperMode() && slices.Contains(kraftRequests, kmsg.Key(request.Key())):
		return nil, false
	case c.node.rejectsRequests() && request.Key() == int16(kmsg.ListOffsets):
		return nil, false
	case request.Key() == int16(kmsg.ApiVersions):
		response = c.apiVersions()
	case !known:
		c.violate(Unmodeled, "request %s", kmsg.NameForKey(request.Key()))
		return nil, false
	default:
		response = h.handle(c, request)
	}
	response.SetVersion(request.GetVersion())
	return response, c.takeLostResponse()
}

// maxRequestBytes rejects a TLS handshake on a plaintext listener, whose first bytes look like a huge size.
const maxRequestBytes = 1 << 20

// readRequest returns nil if the connection is closed or the request is malformed.
func readRequest(conn io.Reader) (request kmsg.Request, correlation []byte) {
	var size [4]byte
	if _, err := io.ReadFull(conn, size[:]); err != nil || binary.BigEndian.Uint32(size[:]) > maxRequestBytes {
		return nil, nil
	}
	frame := make([]byte, binary.BigEndian.Uint32(size[:]))
	if _, err := io.ReadFull(conn, frame); err != nil {
		return nil, nil
	}
	request = kmsg.RequestForKey(int16(binary.BigEndian.Uint16(frame)))
	request.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
	body := frame[10+max(0, int16(binary.BigEndian.Uint16(frame[8:]))):] // after the client ID
	if request.IsFlexible() {
		body = body[1:] // no tagged fields
	}
	if request.ReadFrom(body) != nil {
		return nil, nil
	}
	return request, frame[4:8]
}

func writeResponse(conn io.Writer, correlation []byte, response kmsg.Response) error {
	frame := append(make([]byte, 4, 512), correlation...)
	if response.IsFlexible() && response.Key() != int16(kmsg.ApiVersions) {
		frame = append(frame, 0) // no tagged fields
	}
	frame = response.AppendTo(frame)
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	_, err := conn.Write(frame)
	return err
}

// controllerError returns the error code of a request for the active controller. A broker forwards such a request.
func (c call) controllerError() int16 {
	switch direct := c.node.forControllers(c.listener); {
	case direct && c.leader() != c.node:
		return notLeaderOrFollower
	case !direct && !c.reachesController(c.node):
		return requestTimedOut
	case c.kraftControls() && !c.leader().isSuperUser(c.principal):
		return clusterAuthorizationFailed
	}
	return 0
}

func (c call) apiVersions() kmsg.Response {
	response := kmsg.NewPtrApiVersionsResponse()
	response.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: int16(kmsg.ApiVersions), MaxVersion: 4}}
	for key, h := range handlers {
		response.ApiKeys = append(response.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: int16(key), MaxVersion: h.maxVersion})
	}
	for name, l := range supportedLevels(c.node.version) {
		response.SupportedFeatures = append(response.SupportedFeatures, kmsg.ApiVersionsResponseSupportedFeature{Name: name, MinVersion: l.Min, MaxVersion: l.Max})
	}
	for name, level := range c.cluster.levels {
		if level > 0 && !c.node.inZooKeeperMode() {
			response.FinalizedFeatures = append(response.FinalizedFeatures, kmsg.ApiVersionsResponseFinalizedFeature{Name: name, MinVersionLevel: level, MaxVersionLevel: level})
		}
	}
	response.FinalizedFeaturesEpoch = c.cluster.committed
	return response
}
