package adopt

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine/process"
)

// withoutEnsemble returns a three-node cluster in combined mode, as in the Kafka quickstart. more is appended
// to each configuration file.
func withoutEnsemble(version, more string) []Machine {
	machines := article()
	for i := range machines {
		m := &machines[i]
		broker := m.Servers[1]
		broker.Config = fmt.Sprintf(`process.roles=broker,controller
node.id=%d
listeners=PLAINTEXT://:9092,CONTROLLER://:9093
advertised.listeners=PLAINTEXT://%s:9092,CONTROLLER://%[2]s:9093
controller.listener.names=CONTROLLER
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL
log.dirs=/home/fams/kafka-logs
%s`, i+1, m.Address, more)
		broker.Jars = []string{"/k/libs/kafka_2.13-" + version + ".jar"}
		m.Servers = []process.Java{broker}
		m.Data[logs] = Data{Kind: "directory", Meta: fmt.Sprintf("version=1\ncluster.id=iInmDtGlRV287r7LFor6mg\nnode.id=%d\n", i+1)}
	}
	return machines
}

const fixedList = "controller.quorum.voters=1@192.168.1.1:9093,2@192.168.1.2:9093,3@192.168.1.3:9093\n"

func TestEvaluate_KRaftCluster(t *testing.T) {
	for _, c := range []struct{ version, becomes, line string }{
		{"3.9.2", "3.9.2", fixedList},
		{"3.9.0", "3.9.0", fixedList},
		{"4.4.7", "4.4.7", fixedList},
		{"4.4.0", "4.4.0", "controller.quorum.bootstrap.servers=192.168.1.1:9093\n"},
		{"4.1.1", "4.1.1", "controller.quorum.bootstrap.servers=192.168.1.1:9093\n"},
	} {
		f, problems := Evaluate(withoutEnsemble(c.version, c.line+"log.retention.hours=48\n"))
		if err := problems.Err(); err != nil {
			t.Errorf("%s: %v", c.version, err)
			continue
		}
		k := f.Kafka
		if k.Version != c.becomes || f.Runs() != c.version || k.Mode != kafka.KRaft || len(f.ZooKeeper.Members) > 0 || k.Brokers[2].ID != 3 || k.Brokers[2].Address != "192.168.1.3" || k.Brokers[2].Bind != "0.0.0.0" {
			t.Errorf("%s: the brokers are %+v", c.version, k)
		}
		want := map[string]string{
			"log.retention.hours": "48", "num.partitions": "1", "default.replication.factor": "1", "min.insync.replicas": "1",
			"auto.create.topics.enable": "true", "num.recovery.threads.per.data.dir": "1",
		}
		if c.line == fixedList {
			want[kafka.VotersKey] = strings.TrimSpace(strings.TrimPrefix(fixedList, kafka.VotersKey+"="))
		}
		if strings.HasPrefix(c.version, "4.") { // KIP-1030
			delete(want, "num.recovery.threads.per.data.dir")
		}
		if !maps.Equal(k.Config, want) {
			t.Errorf("%s: got settings %v, want %v", c.version, k.Config, want)
		}
	}
}

func TestEvaluate_ToleratesHandwrittenFormatting(t *testing.T) {
	m := withoutEnsemble("3.9.2", fixedList+"zookeeper.connect=gone:2181\nmetadata.log.dir=/home/fams/kafka-logs/\n")
	replaceInConfig(m, 0, kafka.Main, "9092,CONTROLLER://:9093", "9092 , CONTROLLER://:9093")
	replaceInConfig(m, 0, kafka.Main, "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT", "CONTROLLER:PLAINTEXT, PLAINTEXT:PLAINTEXT")
	replaceInConfig(m, 0, kafka.Main, "broker,controller", "controller, broker")
	f, problems := Evaluate(m)
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	if differences := strings.Join(f.BehaviorChanges, "\n"); !strings.Contains(differences, "zookeeper.connect is omitted, because this Kafka version ignores it") {
		t.Errorf("got %q, want to be told of the line that is left out", differences)
	}
}

func TestEvaluate_RejectsMismatchedControllerAddress(t *testing.T) {
	m := withoutEnsemble("3.9.2", fixedList)
	for i, address := range []string{"10.0.0.1", "10.0.0.2", "10.0.0.3"} {
		replaceInConfig(m, i+1, kafka.Main, "PLAINTEXT://:9092,", "PLAINTEXT://"+address+":9092,")
		replaceInConfig(m, i+1, kafka.Main, "PLAINTEXT://"+m[i].Address+":9092,", "PLAINTEXT://"+address+":9092,")
	}
	if _, problems := Evaluate(m); problems.Err() == nil || !strings.Contains(problems.Err().Error(), "db-1: the other controllers connect to 192.168.1.1, but this node would listen only on 10.0.0.1") {
		t.Errorf("got %v, want it refused", problems.Err())
	}
}

func TestEvaluate_UnsupportedNodesAreNotTakenOver(t *testing.T) {
	for _, c := range []struct{ name, version, from, to, wantErr string }{
		{"dedicated controllers not found", "3.9.2", "broker,controller", "broker", "kafka: the cluster has dedicated controllers, but none is running on db-1, db-2, db-3; include the controllers' machines"},
		{"different controller port", "3.9.2", "CONTROLLER://:9093", "CONTROLLER://:9193", "lists controller 1 at \"192.168.1.1:9093\", but that controller listens on port 9193; correct the setting"},
		{"different controller listener name", "3.9.2", "names=CONTROLLER", "names=QUORUM", "db-2: controller.listener.names is QUORUM"},
		{"controller machine not specified", "3.9.2", "3@192.168.1.3", "4@192.168.1.4", "lists controller 4 at 192.168.1.4:9093, which is not running on any of the specified machines"},
		{"separate metadata directory", "3.9.2", "node.id", "metadata.log.dir=/disk2/metadata\nnode.id", "db-1: metadata.log.dir is /disk2/metadata"},
		{"an old version", "3.2.3", "", "", "kafka version: 3.2.3 cannot be adopted; supported versions in KRaft mode are 3.3 to 4.4.x"},
		{"node id does not match the data", "3.9.2", "node.id=2", "node.id=7", "db-2: node.id is 7 in /home/fams/kafka/config/server.properties but 2 in"},
	} {
		m := withoutEnsemble(c.version, fixedList)
		replaceInConfig(m, 0, kafka.Main, c.from, c.to)
		if _, problems := Evaluate(m); problems.Err() == nil || !strings.Contains(problems.Err().Error(), c.wantErr) {
			t.Errorf("%s: got %v, want a problem that says %q", c.name, problems.Err(), c.wantErr)
		}
	}
}
