package testcluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"text/template"

	"weir/provision/kafka"
	"weir/provision/message/hint"
)

// maxBrokers is limited by the addresses reserved in one subnet, and is more than one host can run.
const maxBrokers = 9

// Options describes the cluster. The zero value is a single KRaft broker running the newest Kafka version.
type Options struct {
	// Brokers is the number of brokers, each on its own machine. The default is 1.
	Brokers int
	// Version is the Kafka version, such as "3.9.2", or "3.9" for the newest patch release. The default is the
	// newest version or, with ZooKeeper, the last version that supports it.
	Version string
	// ZooKeeper stores the metadata in a ZooKeeper ensemble instead of using KRaft.
	ZooKeeper bool
	// TLS enables TLS for client connections.
	TLS bool
	// User enables SASL/SCRAM over TLS and creates a user with this name and full permissions.
	User string
	// Config holds broker configs by their Kafka names. They add to or override the test cluster's defaults.
	Config map[string]string
	// Say receives progress messages, one line per call. If it is nil, they are discarded.
	Say func(string)
}

// complete applies defaults and validates the options.
func (o *Options) complete() error {
	newest := kafka.Newest
	if o.ZooKeeper {
		newest = kafka.DefaultVersion
	}
	o.Brokers, o.Version = cmp.Or(o.Brokers, 1), cmp.Or(o.Version, newest)
	if o.Brokers < 1 || o.Brokers > maxBrokers {
		return fmt.Errorf("the number of brokers must be between 1 and %d, got %d", maxBrokers, o.Brokers)
	}
	if newest := kafka.NewestOf(o.Version); newest != "" {
		o.Version = newest
	}
	version, known := kafka.LookUp(o.Version)
	switch {
	case !known:
		return fmt.Errorf("unsupported Kafka version %s; supported versions: %s", o.Version, kafka.SupportedText())
	case o.ZooKeeper && !version.Runs(kafka.ZooKeeper):
		return fmt.Errorf("ZooKeeper mode is not supported by Kafka %s", o.Version)
	case !o.ZooKeeper && !version.Runs(kafka.KRaft):
		return hint.Wrap(fmt.Errorf("KRaft mode is not supported for Kafka %s", o.Version), "pass --zookeeper")
	}
	return nil
}

// firstMachine is the last octet of the first machine's IP address.
const firstMachine = 11

// file returns the stack file for a cluster in the given subnet.
func (o *Options) file(subnet netip.Prefix) []byte {
	var machines []string
	for i := range o.Brokers {
		address := subnet.Addr().As4()
		address[3] = byte(firstMachine + i)
		machines = append(machines, fmt.Sprintf("{name: kafka-%d, address: %s, container: true}", i+1, netip.AddrFrom4(address)))
	}
	settings := map[string]string{
		"auto.create.topics.enable": "true", "group.initial.rebalance.delay.ms": "0", "log.cleaner.dedupe.buffer.size": "4194304",
		"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
	}
	maps.Copy(settings, o.Config)
	config, err := json.Marshal(settings) // JSON is valid YAML
	if err != nil {
		panic(err) // marshaling a map of strings cannot fail
	}
	var text strings.Builder
	err = stackFile.Execute(&text, map[string]any{
		"Config": string(config), "TLS": o.TLS || o.User != "", "User": o.User,
		"Machines": machines, "Subnet": subnet, "Version": o.Version, "ZooKeeper": o.ZooKeeper,
		"Archive": slices.Contains([]string{kafka.DefaultVersion, kafka.Newest}, o.Version),
	})
	if err != nil {
		panic(err) // only possible if the template is broken
	}
	return []byte(text.String())
}

// stackFile is the template for a small cluster that starts quickly. Topics are created automatically, as is
// Kafka's default, and new consumer groups have no initial rebalance delay.
var stackFile = template.Must(template.New("stack").Parse(`config:
  weir:cluster:
    machines:
{{- range .Machines}}
      - {{.}}
{{- end}}
    containers: {subnet: {{.Subnet}}}
{{- if .ZooKeeper}}
    zookeeper: {heap: 128m, jvmOptions: "{{template "java" .}}"}
{{- end}}
    kafka:
      version: {{.Version}}
      mode: {{if .ZooKeeper}}zookeeper{{else}}kraft{{end}}
      receipt: false
      heap: 384m
      jvmOptions: "{{template "java" .}}"
      config: {{.Config}}
{{- if .TLS}}
      tls: {}
{{- end}}
{{- with .User}}
      security: {}
    users:
      {{printf "%q" .}}:
        acls:
          - {allow: [All], topics: ["*"]}
          - {allow: [All], groups: ["*"]}
          - {allow: [All], transactionalIds: ["*"]}
          - {allow: [All], cluster: true}
{{- end}}
{{define "java"}}-XX:+UseSerialGC -XX:TieredStopAtLevel=1{{if .Archive}} -XX:SharedArchiveFile=/var/cache/weir/kafka-{{.Version}}.jsa{{end}}{{end}}`))
