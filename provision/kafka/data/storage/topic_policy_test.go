package storage

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTopicPolicy_RealShell(t *testing.T) {
	compact := func(s string) string { return string(binary.AppendUvarint(nil, uint64(len(s)+1))) + s }
	record := func(topic, key, value string) string {
		if value == "" {
			return "\x01\x04\x00\x02" + compact(topic) + compact(key) + "\x00\x00"
		}
		return "\x01\x04\x00\x02" + compact(topic) + compact(key) + compact(value) + "\x00"
	}
	znode := func(topic, config string) string {
		data := `{"version":1,"config":{` + config + `}}`
		return "\x00/kafka/config/topics/" + topic + string(binary.BigEndian.AppendUint32(nil, uint32(len(data)))) + data + "\x00\x00"
	}
	const (
		log, snapshot, older = metadataLog + "/5.log", metadataLog + "/4-1.checkpoint", metadataLog + "/2-1.checkpoint"
		topic                = "my-events" // its length is encoded as a newline
		defaultCompacts      = "\x00\x04\x01\x13log.cleanup.policy\x08compact\x00"
	)
	compacted := record(topic, policyKey, "compact")
	for _, c := range []struct {
		name  string
		files map[string]string
		want  string
	}{
		{"no metadata", nil, "unknown"},
		{"no setting", map[string]string{log: record("other-"+topic, policyKey, "compact") + record(topic+"2", policyKey, "compact")}, "delete"},
		{"in the snapshot", map[string]string{snapshot: record(topic, policyKey, "delete,compact"), log: ""}, "compacted"},
		{"changed to compact", map[string]string{snapshot: record(topic, policyKey, "delete"), log: compacted}, "compacted"},
		{"reset", map[string]string{snapshot: compacted, log: record(topic, policyKey, "")}, "delete"},
		{"only in an old snapshot", map[string]string{older: compacted, snapshot: "", log: ""}, "delete"},
		{"dynamic default", map[string]string{log: defaultCompacts}, "compacted"},
		{"static default", map[string]string{log: "", "server.properties": "log.cleanup.policy=compact\n"}, "compacted"},
		{"overrides the default", map[string]string{log: defaultCompacts + record(topic, policyKey, "delete")}, "delete"},
		{"tiered", map[string]string{log: record(topic, tieredKey, "true")}, "tiered"},
		{"ZooKeeper", map[string]string{"version-2/snapshot.1": znode(topic, "") + znode(topic+"2", `"cleanup.policy":"compact"`)}, "delete"},
		{"ZooKeeper's log", map[string]string{"version-2/snapshot.1": znode(topic, ""), "version-2/log.2": znode(topic, `"cleanup.policy":"compact"`)}, "compacted"},
		{"ZooKeeper without the topic", map[string]string{"version-2/snapshot.1": znode("other", "")}, "unknown"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			from := MetadataSources{Dirs: []string{dir}, BrokerConfig: dir + "/server.properties"}
			for name, content := range c.files {
				if err := errors.Join(os.MkdirAll(filepath.Dir(dir+"/"+name), 0o700), os.WriteFile(dir+"/"+name, []byte(content), 0o600)); err != nil {
					t.Fatal(err)
				}
				if strings.HasPrefix(name, "version-2") {
					from.ZooKeeperDir, from.ZooKeeperConfig = dir, os.DevNull
				}
			}
			var p TopicPolicy
			if err := p.Read(t.Context(), shellWithUnit(""), from, topic); err != nil {
				t.Fatal(err)
			}
			if !map[string]bool{"unknown": !p.Found, "compacted": p.Compacted(), "tiered": p.Tiered, "delete": p.Found && !p.Compacted() && !p.Tiered}[c.want] {
				t.Errorf("got %+v, want %s", p, c.want)
			}
		})
	}
}
