package recovery

import (
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
)

// The following helpers write lines as kafka-dump-log.sh 4.4.0 prints them.

func batchOutput(lastOffset int64, epoch, position int) string {
	return fmt.Sprintf("baseOffset: %[1]d lastOffset: %[1]d count: 1 baseSequence: -1 lastSequence: -1 producerId: -1 producerEpoch: -1 partitionLeaderEpoch: %d "+
		"isTransactional: false isControl: false deleteHorizonMs: OptionalLong.empty position: %d CreateTime: 1 size: 72 magic: 2 compresscodec: none crc: 9 isvalid: true\n", lastOffset, epoch, position)
}

func recordOutput(offset int, content string) string {
	return fmt.Sprintf("| offset: %d CreateTime: 1 keySize: -1 valueSize: 23 sequence: -1 headerKeys: [] %s\n", offset, content)
}

func payloadOutput(offset int, kind, data string) string {
	return recordOutput(offset, fmt.Sprintf(`payload: {"type":"%s_RECORD","version":2,"data":{%s}}`, kind, data))
}

func votersOutput(offset int, ids ...int32) string {
	var voters []string
	for _, id := range ids {
		voters = append(voters, fmt.Sprintf(`{"voterId":%d,"voterDirectoryId":"%s","endpoints":[{"name":"CONTROLLER","host":"h","port":9093}]}`, id, directoryOf(id)))
	}
	return recordOutput(offset, `KRaftVoters {"version":0,"voters":[`+strings.Join(voters, ",")+`]}`)
}

func directoryOf(id int32) string { return adminapi.DirectoryID{byte(id), byte(id >> 8), 1}.String() }

func TestReadLog(t *testing.T) {
	const snapshot, old, first, active = "00000000000000000020-0000000003.checkpoint", "00000000000000000000.log", "00000000000000000010.log", "00000000000000000030.log"
	dump := "Dumping " + snapshot + "\nSnapshot end offset: 20, epoch: 3\n" + batchOutput(99, 3, 0) + votersOutput(2, 1, 2, 3) +
		payloadOutput(3, "TOPIC", `"name":"orders","topicId":"A"`) +
		payloadOutput(4, "PARTITION", `"partitionId":0,"topicId":"A","replicas":[1,2,3],"isr":[1,2,3],"leader":1`) +
		payloadOutput(5, "TOPIC", `"name":"deleted","topicId":"B"`) +
		payloadOutput(6, "PARTITION", `"partitionId":0,"topicId":"B","replicas":[1],"isr":[1]`) +
		"Dumping " + first + "\n" + batchOutput(19, 3, 0) + payloadOutput(19, "PARTITION_CHANGE", `"partitionId":0,"topicId":"A","replicas":[9]`) +
		batchOutput(20, 3, 72) + payloadOutput(20, "REMOVE_TOPIC", `"topicId":"B"`) +
		batchOutput(29, 4, 144) + payloadOutput(29, "PARTITION_CHANGE", `"partitionId":0,"topicId":"A","isr":[2],"eligibleLeaderReplicas":[3]`) +
		"Dumping " + active + "\n"
	const partitions = "orders-0 replicas [1 2 3] isr [2] elr [3]"
	for _, c := range []struct{ name, tail, exit, want string }{
		{"empty active segment", "", "0", "epoch 4 end 30 valid 0 voters 3 " + partitions},
		{"partial last batch", batchOutput(30, 5, 0) + votersOutput(30, 1) + batchOutput(31, 5, 72) + payloadOutput(31, "NO_OP", "") + "Found 7 invalid bytes at the end\n", "0",
			"epoch 5 end 32 valid 144 voters 1 " + partitions},
		{"invalid checksum", strings.Replace(batchOutput(30, 5, 0), "isvalid: true", "isvalid: false", 1), "0", "invalid checksum at offset 30"},
		{"the tool fails", "", "1", "kafka-dump-log.sh failed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := filepath.Join(t.TempDir(), "it's")
			kafkatest.Write(t, dir, "dump "+dump+c.tail, "libs/kafka-clients-4.4.0.jar",
				"bin/kafka-dump-log.sh #!/bin/sh\n[ $3 = "+snapshot+","+first+","+active+" ] && cat ../dump && exit "+c.exit)
			for _, name := range []string{snapshot, old, first, active} {
				kafkatest.Write(t, dir, metadataLogDir+"/"+name)
			}
			if err := os.Chmod(dir+"/bin/kafka-dump-log.sh", 0o700); err != nil {
				t.Fatal(err)
			}
			cluster := Cluster{home: dir, nodes: []Node{{Machine: "m1", disk: storage.Disk{Machine: remotetest.Dial(t, remotetest.Start(t, remotetest.Config{Name: "m1"})), Dir: dir}}}}
			nodes, err := cluster.inspect(t.Context())
			if err != nil || nodes[0].dir.Release != "4.4.0" {
				t.Fatalf("inspect: %+v, %v", nodes[0], err)
			}
			log, err := cluster.readLog(t.Context(), nodes[0])
			got := fmt.Sprintf("epoch %d end %d valid %d voters %d", log.Epoch, log.EndOffset, log.validBytes, len(log.voters))
			for _, p := range log.partitions {
				got += fmt.Sprintf(" %s replicas %v isr %v elr %v", p, p.Replicas, p.ISR, p.ELR)
			}
			if got != c.want && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("got %s, %v; want %s", got, err, c.want)
			}
		})
	}
}

// kafka-dump-log.sh 4.4.0 decodes the expected bytes as a valid control batch with this voter.
func TestVotersBatch(t *testing.T) {
	const want = "000000000000002800000074000003eb02f2091b320020000000000000018bcfe568000000018bcfe56800ffffffffffffffffffffffffffff00000001" +
		"820100000008000000066e0000020000000101020300000000000000000000000000020c434f4e54524f4c4c4552530931302e302e302e312389000000000100000000"
	voter := adminapi.Voter{ID: 1, Directory: adminapi.DirectoryID{1, 2, 3}, Listener: "CONTROLLERS", Host: "10.0.0.1", Port: 9097}
	if got := hex.EncodeToString(votersBatch(voter, 40, 1003, time.UnixMilli(1700000000000))); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
