//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/testenv"
)

const exportConfig = `config:
  weir:cluster:
    machines: [{name: one, address: 172.30.141.11, container: true}]
    containers: {subnet: 172.30.141.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 384m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      config: {log.cleaner.dedupe.buffer.size: 4194304, log.index.size.max.bytes: 4096}
      tls: {}
      security: {}
    users:
      admin: {authentication: mtls, acls: [{allow: [All], cluster: true, topics: ["shop.*", "billing.*"]}]}
    topics: [{name: own}]
`

// Every change to a topic, an ACL or a password is a record in the metadata log, so equal dumps mean that nothing changed.
const dumpMetadata = `/opt/weir/kafka/current/bin/kafka-dump-log.sh --cluster-metadata-decoder --files /var/lib/weir/kafka/__cluster_metadata-0/00000000000000000000.log |
grep -oE '"type":"(REMOVE_)?(TOPIC|PARTITION|CONFIG|ACCESS_CONTROL_ENTRY|USER_SCRAM_CREDENTIAL|CLIENT_QUOTA|REGISTER_BROKER)_RECORD"' | sort | uniq -c`

func TestExport_UpChangesNothing_Soak(t *testing.T) {
	const stack = "inc-export"
	p, m := newTestProject(t), testenv.Machine{Stack: stack, Name: "one"}
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
			t.Error(err)
		}
	})
	ops := func(t *testing.T, code int, line string) string {
		t.Helper()
		start := time.Now()
		out := p.mustOps(t, code, append(strings.Fields(line), "--stack", stack)...).all()
		t.Logf("ops %s took %v:\n%s", line, time.Since(start).Round(time.Second), out[max(0, len(out)-700):])
		return out
	}
	if err := p.write(stack, exportConfig); err != nil {
		t.Fatal(err)
	}
	ops(t, 0, "up --yes --no-verify")
	createUndeclared(t, p, stack)
	before := on(t, m, dumpMetadata)
	t.Log(before)
	wantAll(t, before, "TOPIC_RECORD", "CONFIG_RECORD", "ACCESS_CONTROL_ENTRY_RECORD")

	step(t, "export", func(t *testing.T) {
		wantAll(t, ops(t, 0, "stack export teams/shop.yaml --prefix shop"), "250 topics and 1 user")
		wantAll(t, ops(t, 0, "stack export teams/others.yaml"), "250 topics and 1 user", `skipped 2 ACLs of "User:CN=x"`)
		wantAll(t, ops(t, 2, "stack export teams/others.yaml"), "already exists")
		wantAll(t, ops(t, 0, "stack export teams/none.yaml"), "no file was written")
		if n := strings.Count(ops(t, 0, "up --yes --no-verify"), "(state update only)"); n != 502 {
			t.Errorf("got state updates for %d resources, want 500 topics and 2 users", n)
		}
	})
	step(t, "move", func(t *testing.T) {
		shop, others := filepath.Join(p.dir, "teams/shop.yaml"), filepath.Join(p.dir, "teams/others.yaml")
		for _, move := range [][2]string{{shop, shop + "~"}, {others, shop}} {
			if err := os.Rename(move[0], move[1]); err != nil {
				t.Fatal(err)
			}
		}
		wantAll(t, ops(t, 2, "up --yes --no-verify"), "teams/others.yaml does not exist")
		if err := os.Rename(shop+"~", others); err != nil {
			t.Fatal(err)
		}
		wantAll(t, ops(t, 0, "up --yes --no-verify"), "no changes")
	})
	if after := on(t, m, dumpMetadata); after != before {
		t.Errorf("metadata log: got\n%s\nwant\n%s", after, before)
	}
}

// createUndeclared creates 500 topics and the ACLs of three principals.
func createUndeclared(t *testing.T, p project, stack string) {
	t.Helper()
	config := sarama.NewConfig()
	config.Version, config.Admin.Timeout, config.Net.ReadTimeout = sarama.V3_6_0_0, time.Minute, 2*time.Minute
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, p.forStack(stack).ca(t), "admin", time.Now())
	admin, err := sarama.NewClusterAdmin([]string{"172.30.141.11:9094"}, config)
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	request := &sarama.CreateTopicsRequest{Version: 4, Timeout: time.Minute, TopicDetails: map[string]*sarama.TopicDetail{}}
	for i := range 500 {
		request.TopicDetails[fmt.Sprintf("%s.%d", []string{"shop", "billing"}[i%2], i)] = &sarama.TopicDetail{
			NumPartitions: int32(1 + i%50/49), ReplicationFactor: 1, ConfigEntries: []map[string]*string{
				nil, {"retention.ms": new("9223372036854775807")}, {"cleanup.policy": new("compact,delete"), "min.cleanable.dirty.ratio": new("0.50")},
			}[i%3],
		}
	}
	controller, err := admin.Controller()
	if err == nil {
		_, err = controller.CreateTopics(request) // the export's counts reveal a topic that failed
	}
	if err != nil {
		t.Fatal(err)
	}
	var acls []*sarama.Acl
	for _, user := range []string{"shop", "billing", "CN=x"} {
		acls = append(acls,
			&sarama.Acl{Principal: "User:" + user, Host: "*", Operation: sarama.AclOperationRead, PermissionType: sarama.AclPermissionAllow},
			&sarama.Acl{Principal: "User:" + user, Host: "192.0.2.7", Operation: sarama.AclOperationWrite, PermissionType: sarama.AclPermissionDeny})
	}
	prefix := sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: "shop.", ResourcePatternType: sarama.AclPatternPrefixed}
	if err := admin.CreateACLs([]*sarama.ResourceAcls{{Resource: prefix, Acls: acls}}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "the broker creates the partitions and then loads the ACLs", func() bool {
		return strings.Count(p.mustOps(t, 0, "acl", "list", "--stack", stack).stdout, "192.0.2.7") == len(acls)/2
	})
}
