package storage

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"

	"weir/provision/remote"
)

// MetadataSources lists where a machine stores the cluster's configuration. Each field may be empty.
type MetadataSources struct {
	// Dirs lists the directories that may have a KRaft metadata log.
	Dirs []string
	// BrokerConfig is the path of server.properties.
	BrokerConfig string
	// ZooKeeperDir and ZooKeeperConfig are the data directory and the properties file of a ZooKeeper server.
	ZooKeeperDir, ZooKeeperConfig string
}

// TopicPolicy is what one or more copies of the metadata record about the cleanup of a topic. The copies can differ, because
// a node that is down does not update its own.
type TopicPolicy struct {
	// Found is true if any copy could be read.
	Found bool
	// Tiered is true if a copy enables tiered storage for the topic.
	Tiered bool

	// compacts and inherits are true if a copy sets a cleanup.policy with compaction, or none.
	compacts, inherits, defaultCompacts bool
}

// Compacted reports whether any copy gives the topic a cleanup policy with compaction.
func (p TopicPolicy) Compacted() bool { return p.compacts || p.inherits && p.defaultCompacts }

//go:embed topic_policy.sh
var topicPolicyScript string

const policyKey, tieredKey = "cleanup.policy", "remote.storage.enable"

// compactingDefault matches the brokers' setting in a properties file, in JSON and in a ConfigRecord, even if it was reset later.
var compactingDefault = regexp.MustCompile(`log\.cleanup\.policy[^a-z]{1,4}[a-z, ]*compact`)

// Read adds the copies of the metadata on a machine. It needs no running server.
func (p *TopicPolicy) Read(ctx context.Context, on remote.Runner, from MetadataSources, topic string) error {
	const step = "read the topic's settings"
	text := fmt.Sprintf("topic=%s broker_config=%s zookeeper_dir=%s zookeeper_config=%s\nset -- %s\n%s", remote.Quote(topic),
		remote.Quote(from.BrokerConfig), remote.Quote(from.ZooKeeperDir), remote.Quote(from.ZooKeeperConfig), remote.QuoteAll(from.Dirs...), topicPolicyScript)
	res, err := on.Run(ctx, remote.Script{Step: step, Text: text, Root: true, Limit: maxListingBytes})
	if err != nil {
		return err
	}
	if len(res.Stderr) > 0 { // a file that cannot be read may have the setting
		return fmt.Errorf("machine %s: %s: %.200q", on.Machine(), step, res.Stderr)
	}
	for line := range strings.Lines(string(res.Stdout)) {
		source, encoded, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		data, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return fmt.Errorf("machine %s: %s: %w", on.Machine(), step, err)
		}
		p.defaultCompacts = p.defaultCompacts || compactingDefault.Match(data)
		switch source {
		case "kraft":
			p.add(configRecords(data, topic))
		case "zookeeper":
			p.add(configZnode(data, topic))
		}
	}
	return nil
}

func (p *TopicPolicy) add(settings map[string]string) {
	if settings != nil {
		p.Found = true
		p.Tiered = p.Tiered || strings.EqualFold(strings.TrimSpace(settings[tieredKey]), "true")
		p.compacts = p.compacts || strings.Contains(settings[policyKey], "compact")
		p.inherits = p.inherits || settings[policyKey] == ""
	}
}

// configRecords returns the topic's last values in a sequence of ConfigRecords. Each has the resource type, 2 for a topic, and
// then the resource name, the key and the value as compact strings. A zero byte ends a value, or stands for a deleted one.
func configRecords(data []byte, topic string) map[string]string {
	compact := func(to []byte, s string) []byte { return append(binary.AppendUvarint(to, uint64(len(s)+1)), s...) }
	settings := map[string]string{}
	for _, key := range []string{policyKey, tieredKey} {
		prefix := compact(compact([]byte{2}, topic), key)
		if i := bytes.LastIndex(data, prefix); i >= 0 {
			value, _, _ := bytes.Cut(data[i+len(prefix):], []byte{0})
			settings[key] = string(value[min(1, len(value)):])
		}
	}
	return settings
}

// configZnode returns the settings in the last version of the topic's znode, or nil if there is none.
func configZnode(data []byte, topic string) (settings map[string]string) {
	for _, rest := range bytes.Split(data, []byte("/config/topics/"+topic+"\x00"))[1:] {
		var znode struct{ Config map[string]string }
		if json.NewDecoder(bytes.NewReader(rest[min(3, len(rest)):])).Decode(&znode) == nil && znode.Config != nil {
			settings = znode.Config
		}
	}
	return settings
}
