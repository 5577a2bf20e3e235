package catchup

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/fleet/progress"
	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

var machines = map[int32]string{1: "a", 2: "b", 3: "c"}

// brokerWith starts a broker with the given log directories, and returns its address.
func brokerWith(t *testing.T, dirs ...sarama.DescribeLogDirsResponseDirMetadata) string {
	b := sarama.NewMockBroker(t, 0)
	t.Cleanup(b.Close)
	b.SetHandlerByMap(map[string]sarama.MockResponse{
		"ApiVersionsRequest":     sarama.NewMockApiVersionsResponse(t).SetApiKeys([]sarama.ApiVersionsResponseKey{{ApiKey: 35, MaxVersion: 1}}),
		"DescribeLogDirsRequest": sarama.NewMockWrapper(&sarama.DescribeLogDirsResponse{Version: 1, LogDirs: dirs}),
	})
	return b.Addr()
}

func dirWith(sizes ...int64) sarama.DescribeLogDirsResponseDirMetadata {
	topic := sarama.DescribeLogDirsResponseTopic{Topic: "t"}
	for id, size := range sizes {
		topic.Partitions = append(topic.Partitions, sarama.DescribeLogDirsResponsePartition{PartitionID: int32(id), Size: size})
	}
	return sarama.DescribeLogDirsResponseDirMetadata{Path: "/data", Topics: []sarama.DescribeLogDirsResponseTopic{topic}}
}

func TestReplicas(t *testing.T) {
	failed := sarama.DescribeLogDirsResponseDirMetadata{Path: "/failed", ErrorCode: sarama.ErrKafkaStorageError}
	v := cluster.View{Brokers: map[int32]string{1: brokerWith(t, dirWith(100, 200, 300)), 2: brokerWith(t, dirWith(40), failed)}}
	for id, isr := range [][]int32{{1}, {1, 3}, {1, 2, 3}} { // broker 3 is down
		v.Partitions = append(v.Partitions, cluster.Partition{Topic: "t", ID: int32(id), Leader: 1, Replicas: []int32{1, 2, 3}, ISR: isr})
	}
	admin, err := cluster.NewAdmin(nil, kafka.VersionOrDefault(kafka.DefaultVersion), remotetest.LoopbackDialer{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	report := Nodes{Admin: admin, Machines: machines}.Replicas(t.Context(), v)
	want := map[string]map[string]progress.Item{
		"catch-up of broker 2 on b": {"t-0": {Done: 40, Total: 100}, "t-1": {Total: 200}},
		"catch-up of broker 3 on c": {"t-0": {Total: 100, Unknown: true}},
	}
	wantWork(t, report.Work, want)
	if err := errors.Join(report.Obstacles...); err == nil || !strings.Contains(err.Error(), "log directory /failed of broker 2 on b is offline") {
		t.Errorf("got %v, want the failed directory", err)
	}
}

func wantWork(t *testing.T, work []progress.Work, want map[string]map[string]progress.Item) {
	t.Helper()
	got := map[string]map[string]progress.Item{}
	for _, w := range work {
		got[w.Name] = w.Items
	}
	if !maps.EqualFunc(got, want, maps.Equal) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMetadata(t *testing.T) {
	v := cluster.View{Quorum: &adminapi.Quorum{
		Leader: 1,
		// Node 2 is restarting, node 3 has a new disk, and node 9 was removed.
		Voters:    []adminapi.QuorumReplica{{ID: 1, End: 90_000}, {ID: 2, End: 89_950}, {ID: 3, End: 80_000}},
		Observers: []adminapi.QuorumReplica{{ID: 3, End: 500}, {ID: 9, End: 10}},
	}}
	wantWork(t, Nodes{Machines: machines}.metadata(v), map[string]map[string]progress.Item{
		"metadata catch-up of node 3 on c": {"log": {Done: 500, Total: 90_000}},
	})
}

func TestRecovery_OmitsCleanStart(t *testing.T) {
	if got := bytesRead(t.Context(), remotetest.New("a").On(remotetest.Any(), remotetest.Stdout("5000000\n"))); got != nil {
		t.Errorf("got %v, want no progress item", got)
	}
}

func TestRecovery_NeedsNoBroker(t *testing.T) {
	on := map[string]remote.Runner{
		"a": remotetest.New("a").On(remotetest.Any(), remotetest.Stdout(strconv.Itoa(3*readStep+1000)+"\n")),
		"b": remotetest.New("b").On(remotetest.Any(), remotetest.Stdout("")),
		"c": remotetest.New("c").On(remotetest.Any(), remotetest.Exit(1, "permission denied")),
	}
	report, err := Nodes{Admin: kafkatest.RefusingAdmin(t, kafka.DefaultVersion), Machines: machines, On: on}.recovery(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	wantWork(t, report.Work, map[string]map[string]progress.Item{
		"log loading of broker 1 on a": {"logs": {Done: 3 * readStep, Total: progress.NoTotal}},
		"log loading of broker 3 on c": {"logs": {Unknown: true}},
	})
}

func TestRecoveryScript_RecognizesThreadName(t *testing.T) {
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	for name, recovers := range map[string]bool{"log-recovery-dir-0": true, "java": false} {
		t.Run(name, func(t *testing.T) {
			program := filepath.Join(t.TempDir(), name)
			if err := os.Symlink(sleep, program); err != nil {
				t.Fatal(err)
			}
			server := exec.CommandContext(t.Context(), program, "60")
			if err := server.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = server.Wait() })
			script := "unit=test\nsystemctl() { echo " + strconv.Itoa(server.Process.Pid) + "; }\n" + recoveryScript
			out, err := exec.Command("sh", "-c", script).CombinedOutput()
			if _, malformed := strconv.Atoi(strings.TrimSpace(string(out))); err != nil || recovers && malformed != nil || !recovers && len(out) > 0 {
				t.Errorf("got %q, %v; want a number: %t", out, err, recovers)
			}
		})
	}
}
