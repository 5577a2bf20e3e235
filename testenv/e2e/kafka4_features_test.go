package e2e

import (
	"fmt"
	"net"
	"regexp"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"

	"weir/provision/kafka/client/adminapi"
)

// testKafka4Features checks how ops handles classic, share and streams groups, records that were deleted before
// a group consumed them, and a cleanup.policy with a duplicate value.
func testKafka4Features(t *testing.T, p project, h existingCluster) {
	client, err := newReadingClient(h.brokers, loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	admin, err := sarama.NewClusterAdminFromClient(client)
	if err != nil {
		t.Fatal(err)
	}
	commitGroupOffset(t, client, "behind", "kept", 0, 10)
	commitGroupOffset(t, client, "ahead", "kept", 1, 5000)
	if err := admin.DeleteRecords("kept", map[int32]int64{0: 100}); err != nil {
		t.Fatal(err)
	}
	on(t, h.machines[0], "/opt/weir/kafka/current/bin/kafka-run-class.sh org.apache.kafka.tools.consumer.ConsoleShareConsumer --bootstrap-server "+
		h.brokers[0]+" --topic kept --group sharing --timeout-ms 3000 || true")
	joinStreamsGroup(t, h.brokers[0], "streaming", "kept")
	ops := func(args ...string) string {
		t.Helper()
		return p.mustOps(t, 0, args...).all()
	}
	list := ops("group", "list")
	wantMatch(t, list, `(?m)^sharing +Empty +1 +share$`, `(?m)^streaming +\w+ +1 +streams$`, `(?m)^behind +Empty +1 +classic$`)
	wantMatch(t, ops("group", "describe", "sharing"), `^share group sharing: Empty`)
	wantMatch(t, ops("group", "describe", "streaming"), `^streams group streaming: `)
	end, err := client.GetOffset("kept", 0, sarama.OffsetNewest)
	if err != nil {
		t.Fatal(err)
	}
	wantMatch(t, ops("group", "lag"), fmt.Sprintf(`(?m)^behind +kept-0 +10 +%d +%d `, end, end-100), `(?m)^ahead +kept-1 +5000 .*beyond the log end offset`)

	p.editCluster(t, func(cluster, _ map[string]any) {
		cluster["topics"] = []any{map[string]any{"name": "orders", "partitions": 1, "replicationFactor": 1, "config": map[string]any{"cleanup.policy": "delete,delete"}}}
	})
	ops("up", "--yes", "--no-verify")
	wantAll(t, ops("up", "--no-verify"), ": no changes")
}

// commitGroupOffset commits an offset for a group that has no members.
func commitGroupOffset(t *testing.T, client sarama.Client, group, topic string, partition int32, offset int64) {
	t.Helper()
	offsets, err := sarama.NewOffsetManagerFromClient(group, client)
	if err != nil {
		t.Fatal(err)
	}
	p, err := offsets.ManagePartition(topic, partition)
	if err != nil {
		t.Fatal(err)
	}
	p.MarkOffset(offset, "")
	offsets.Commit()
	if err := p.Close(); err != nil {
		t.Fatal(err)
	}
	if err := offsets.Close(); err != nil {
		t.Fatal(err)
	}
}

// joinStreamsGroup joins a streams group by sending the initial heartbeat of a Kafka Streams client (KIP-1071).
func joinStreamsGroup(t *testing.T, address, group, topic string) {
	t.Helper()
	request := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	request.Version, request.Group, request.MemberID, request.RebalanceTimeoutMillis = 0, group, "member-1", 60_000
	request.ProcessID = new("process-1")
	request.ActiveTasks, request.StandbyTasks, request.WarmupTasks = []kmsg.TaskIDs{}, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	request.Topology = &kmsg.StreamsGroupHeartbeatRequestTopology{Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{SubtopologyID: "0", SourceTopics: []string{topic}}}}
	resp, err := adminapi.Access{Client: "test", Version: sarama.V4_3_1_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}.Exchange(t.Context(), address, request)
	if err != nil {
		t.Fatal(err)
	}
	if code := sarama.KError(resp.(*kmsg.StreamsGroupHeartbeatResponse).ErrorCode); code != sarama.ErrNoError {
		t.Fatalf("joining a streams group: %v", code)
	}
}

// wantMatch checks that text matches all the given regular expressions.
func wantMatch(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("got this text, want it to match %s:\n%s", pattern, text)
		}
	}
}
