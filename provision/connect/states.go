package connect

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/connect/connector"
	"weir/provision/connect/rest"
	"weir/provision/connect/workerplugin"
	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/release/plugin"
	"weir/provision/remote/address"
)

const (
	// freeBytes is the disk space required for the data directory, which holds only the supervisor's state.
	freeBytes = 16 << 20

	workerFile     = "worker.properties"
	keystoreFile   = "rest-keystore.p12"
	truststoreFile = "rest-truststore.p12"
	// storePassword protects nothing: Java requires one, and the files' modes keep them private.
	storePassword = "weir-connect"

	heapVariable    = "KAFKA_HEAP_OPTS"
	optionsVariable = "KAFKA_JVM_PERFORMANCE_OPTS"
	// defaultOptions returns unused heap to the operating system once a minute while the worker is idle.
	defaultOptions = "-XX:+UseG1GC -XX:G1PeriodicGCInterval=60000"
)

// States returns the desired state of each machine, by machine name. If the spec fails [Validate], it returns a
// *problem.Error.
func States(s Spec) (map[string]machine.State, error) {
	if err := Validate(s).Err(); err != nil {
		return nil, err
	}
	s = s.WithDefaults()
	states := map[string]machine.State{}
	for _, on := range s.Workers {
		state, err := s.state(on)
		if err != nil {
			return nil, fmt.Errorf("worker on %s: %w", on.Machine, err)
		}
		states[on.Machine] = state
	}
	return states, nil
}

func (s Spec) service() jvm.Service {
	return jvm.Service{Heap: s.Heap, JVMOptions: s.JVMOptions, Release: s.Release, Layout: dirs()}
}

func (s Spec) state(on jvm.Node) (machine.State, error) {
	state := s.service().State(freeBytes)
	state.Cluster, state.Component, state.Machine = s.Cluster, Component, on.Machine
	state.Releases[0].Fixed = machine.Fixed{} // a worker has no data that ties it to a version
	state.Directories = append(state.Directories, machine.Directory{Path: connector.Dir, Owner: "root", Group: "root", Mode: 0o755})
	client, err := properties.Parse(s.Login)
	if err != nil {
		return state, err
	}
	stores, err := s.stores(on.Machine)
	if err != nil {
		return state, err
	}
	state.Files = append(stores, dirs().ConfigFile(workerFile, s.settings(on, client).String()), s.clientFile(client), s.logging())
	s.ownPlugin().AddTo(&state)
	on.Serve(&state, []jvm.Server{{Service: s.unit(), Unit: Unit, Heap: s.Heap, Ports: []int{s.Port}}})
	state.Files = slices.Concat(state.Files, plugin.Files(dirs(), s.Plugins), s.caFiles())
	s.addSupervisor(&state, on)
	s.addFence(&state, on)
	return state, nil
}

// private returns a file that only root and the worker can read.
func private(path, content string) machine.File {
	return machine.File{Path: path, Owner: "root", Group: dirs().User, Mode: 0o640, Content: content, Secret: true}
}

// clientFile holds the settings with which any client reaches this cluster. The worker's settings and the mirrors
// refer to it, so that the credentials are in one file and in no topic.
func (s Spec) clientFile(login map[string]string) machine.File {
	settings := map[string]string{"bootstrap.servers": strings.Join(s.Bootstrap, ",")}
	maps.Copy(settings, login)
	return private(connector.ClientFile, connector.Properties(settings))
}

func (s Spec) settings(on jvm.Node, login map[string]string) properties.File {
	const json = "org.apache.kafka.connect.json.JsonConverter"
	file := properties.File{
		{Title: "Managed by weir; manual changes are reverted.", Settings: []properties.Setting{
			{Key: "bootstrap.servers", Value: strings.Join(s.Bootstrap, ",")},
			{Key: "group.id", Value: connector.Group},
			{Key: "config.storage.topic", Value: connector.ConfigsTopic},
			{Key: "offset.storage.topic", Value: connector.OffsetsTopic},
			{Key: "status.storage.topic", Value: connector.StatusTopic},
			{Key: "key.converter", Value: json},
			{Key: "value.converter", Value: json},
			{Key: "plugin.path", Value: s.Release.Link() + "/" + plugin.Dir + "," + s.ownPlugin().Path()},
			{Key: "plugin.discovery", Value: "service_load", Note: "Scanning all classes takes twice the time and three times the memory."},
			{Key: "config.providers", Value: "file"},
			{Key: "config.providers.file.class", Value: "org.apache.kafka.common.config.provider.FileConfigProvider"},
			{Key: "config.providers.file.param.allowed.paths", Value: connector.Dir + "," + connector.ClientFile},
		}},
		{Title: "Delivery and failover.", Settings: []properties.Setting{
			{Key: ExactlyOnceKey, Value: "enabled"},
			{Key: "consumer.isolation.level", Value: "read_committed"},
			{Key: "offset.flush.interval.ms", Value: "10000"},
			{Key: "scheduled.rebalance.max.delay.ms", Value: "0", Note: "By default, the tasks of a stopped worker wait five minutes for it."},
			{Key: "consumer.session.timeout.ms", Value: "10000"},
		}},
		{Title: "The REST API accepts only the workers' certificates.", Settings: []properties.Setting{
			{Key: "listeners", Value: "https://" + address.WithPort(on.Address, s.Port)},
			{Key: extensionsKey, Value: workerplugin.EndpointClass},
			{Key: "rest.advertised.listener", Value: "https"},
			{Key: "rest.advertised.host.name", Value: on.Address},
			{Key: "listeners.https.ssl.client.auth", Value: "required"},
			{Key: "listeners.https.ssl.keystore.type", Value: "PKCS12"},
			{Key: "listeners.https.ssl.keystore.location", Value: dirs().ConfigDir + "/" + keystoreFile},
			{Key: "listeners.https.ssl.keystore.password", Value: storePassword},
			{Key: "listeners.https.ssl.truststore.type", Value: "PKCS12"},
			{Key: "listeners.https.ssl.truststore.location", Value: dirs().ConfigDir + "/" + truststoreFile},
			{Key: "listeners.https.ssl.truststore.password", Value: storePassword},
		}},
	}
	if len(login) > 0 {
		file = append(file, credentials(slices.Sorted(maps.Keys(login))))
	}
	return file.Override(withEndpoint(s.Config))
}

// credentials gives the worker's and the connectors' clients the given settings of the client file.
func credentials(keys []string) properties.Section {
	section := properties.Section{Title: "Authentication with the brokers."}
	for _, prefix := range []string{"", "producer.", "consumer.", "admin."} {
		for _, key := range keys {
			section.Settings = append(section.Settings, properties.Setting{Key: prefix + key, Value: connector.Reference(connector.ClientFile, key)})
		}
	}
	return section
}

// stores returns the worker's REST identity: as PEM for ops, and as PKCS #12 for Jetty, which cannot read PEM. It
// returns nothing until the certificates have been issued.
func (s Spec) stores(name string) ([]machine.File, error) {
	own, issued := s.Certificates[name]
	if !issued {
		return nil, nil
	}
	pair, err := tls.X509KeyPair([]byte(own.Certificate), []byte(own.Key))
	if err != nil {
		return nil, err
	}
	ca, err := certificate.Parse(s.CA)
	if err != nil {
		return nil, err
	}
	// The salts are derived from the key, so that the same certificate always yields the same files.
	encoder := pkcs12.Modern2023.WithRand(rand.NewChaCha8(sha256.Sum256([]byte(own.Key))))
	keystore, err := encoder.Encode(pair.PrivateKey, pair.Leaf, nil, storePassword)
	if err != nil {
		return nil, err
	}
	truststore, err := encoder.EncodeTrustStore([]*x509.Certificate{ca}, storePassword)
	if err != nil {
		return nil, err
	}
	return []machine.File{
		private(rest.IdentityFile, own.Key+own.Certificate+s.CA),
		private(dirs().ConfigDir+"/"+keystoreFile, string(keystore)),
		private(dirs().ConfigDir+"/"+truststoreFile, string(truststore)),
	}, nil
}

// quietLoggers lists the loggers that are limited to warnings. The configuration classes would log each value of
// a connector that is not typed as a password, including resolved secrets, and the request log shows every poll.
func quietLoggers() []string {
	return []string{
		"org.apache.kafka.common.config", "org.apache.kafka.clients.admin.AdminClientConfig", "org.apache.kafka.clients.consumer.ConsumerConfig",
		"org.apache.kafka.clients.producer.ProducerConfig", "org.apache.kafka.connect.runtime.ConnectorConfig$EnrichedConnectorConfig",
		"org.apache.kafka.connect.runtime.rest.RestServer", "org.apache.kafka.common.utils.AppInfoParser",
	}
}

func (s Spec) logging() machine.File {
	const pattern = "[%d] %p %X{connector.context}%m (%c)%n"
	if !kafka.VersionOrDefault(s.KafkaVersion).Features.Has(kafka.MovedTools) {
		text := "log4j.rootLogger=INFO, stdout\nlog4j.appender.stdout=org.apache.log4j.ConsoleAppender\n" +
			"log4j.appender.stdout.layout=org.apache.log4j.PatternLayout\nlog4j.appender.stdout.layout.ConversionPattern=" + pattern + "\n"
		for _, name := range quietLoggers() {
			text += "log4j.logger." + name + "=WARN\n"
		}
		return dirs().ConfigFile("log4j.properties", text)
	}
	text := "status=error\nappender.stdout.type=Console\nappender.stdout.name=STDOUT\nappender.stdout.layout.type=PatternLayout\n" +
		"appender.stdout.layout.pattern=" + pattern + "\nrootLogger.level=INFO\nrootLogger.appenderRef.stdout.ref=STDOUT\n"
	for i, name := range quietLoggers() {
		text += fmt.Sprintf("logger.quiet%d.name=%s\nlogger.quiet%[1]d.level=WARN\n", i, name)
	}
	return dirs().ConfigFile("log4j2.properties", text)
}

func (s Spec) unit() systemd.Service {
	unit := s.service().Unit("kafka-run-class.sh", "org.apache.kafka.connect.cli.ConnectDistributed", s.logging().Path)
	unit.Description = "Kafka Connect worker of cluster " + s.Cluster
	unit.Command = append(unit.Command, dirs().ConfigDir+"/"+workerFile)
	unit.Prepare = append(unit.Prepare, s.ownPlugin().Command())
	unit.Reads = append(unit.Reads, connector.Dir)
	unit.After, unit.Always = []string{kafka.Unit}, true // stop before a local broker, so that tasks can commit
	unit.Environment = slices.DeleteFunc(unit.Environment, func(v systemd.Variable) bool { return v.Name == heapVariable })
	// The heap grows on demand, because most workers are idle most of the time.
	unit.Environment = append(unit.Environment, systemd.Variable{Name: heapVariable, Value: "-Xms32m -Xmx" + systemd.JVMHeap(s.Heap)})
	if unit.Variable(optionsVariable) == "" {
		unit.Environment = append(unit.Environment, systemd.Variable{Name: optionsVariable, Value: defaultOptions})
	}
	return unit
}
