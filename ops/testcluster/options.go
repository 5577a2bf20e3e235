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
)

// mostBrokers is what the addresses of one network leave room for, and more than a computer runs.
const maxBrokers = 9

// Options describes the cluster. The zero value is one broker of the newest Kafka, without
// ZooKeeper.
type Options struct {
	// Brokers is the number of brokers (1), each on a machine of its own.
	Brokers int
	// Version is Kafka's version, such as "3.9.2", or "3.9" for the newest of these; the newest of all, or, with
	// ZooKeeper, the last that runs with it.
	Version string
	// ZooKeeper has an ensemble keep the metadata.
	ZooKeeper bool
	// TLS has clients connect with encryption.
	TLS bool
	// User has clients log in with that name and a password (SCRAM), and with encryption. The user may do everything.
	User string
	// Config has settings of the brokers by Kafka's names, beside those of the cluster or in their place.
	Config map[string]string
	// Say receives messages for a person, a line each; nil drops them.
	Say func(string)
}

// complete sets the defaults, and refuses what cannot be.
func (o *Options) complete() error {
	newest := kafka.Newest
	if o.ZooKeeper {
		newest = kafka.DefaultVersion
	}
	o.Brokers, o.Version = cmp.Or(o.Brokers, 1), cmp.Or(o.Version, newest)
	if o.Brokers < 1 || o.Brokers > maxBrokers {
		return fmt.Errorf("a test cluster has 1 to %d brokers, not %d", maxBrokers, o.Brokers)
	}
	if newest := kafka.NewestOf(o.Version); newest != "" {
		o.Version = newest
	}
	version, known := kafka.LookUp(o.Version)
	switch {
	case !known:
		return fmt.Errorf("there is no Kafka %s here, only %s", o.Version, strings.Join(kafka.Supported(), ", "))
	case o.ZooKeeper && !version.Runs(kafka.ZooKeeper):
		return fmt.Errorf("kafka %s runs without ZooKeeper only", o.Version)
	case !o.ZooKeeper && !version.Runs(kafka.KRaft):
		return fmt.Errorf("kafka %s needs ZooKeeper (--zookeeper)", o.Version)
	}
	return nil
}

// firstMachine is the last number of the first machine's address.
const firstMachine = 11

// file returns the stack file of the cluster in a network.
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
	config, err := json.Marshal(settings) // which is YAML too
	if err != nil {
		panic(err) // texts always can be
	}
	var text strings.Builder
	err = stackFile.Execute(&text, map[string]any{
		"Config": string(config), "TLS": o.TLS || o.User != "", "User": o.User,
		"Machines": machines, "Subnet": subnet, "Version": o.Version, "ZooKeeper": o.ZooKeeper,
		"Archive": slices.Contains([]string{kafka.DefaultVersion, kafka.Newest}, o.Version),
	})
	if err != nil {
		panic(err) // the template does not fit these values
	}
	return []byte(text.String())
}

// stackFile is small and quick to start. Topics are created when they are first used, as Kafka does
// by default, and new groups begin without a pause.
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
