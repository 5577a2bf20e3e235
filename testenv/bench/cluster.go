package main

import (
	"fmt"
	"runtime"
	"strings"

	"weir/provision/fleet"
	"weir/provision/host"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/remote"
	"weir/provision/zookeeper"
	"weir/testenv"
)

// cluster describes what both weir and Ansible install on three bare machines: ZooKeeper, Kafka and one topic,
// but no jobs.
type cluster struct {
	machines []testenv.Machine
	// digest identifies the release on disk.
	digest string
	// retention is the server.properties value that the rolling restart changes. Brokers only read this setting
	// at startup.
	retention int
	// jvmOptions applies to all JVMs. If it is empty, the defaults of the start scripts are used.
	jvmOptions string
}

// Settings shared by all benchmark clusters. When an installation or a rolling restart is measured, both sides
// use the local stack's fast JVM startup options, including a class data sharing archive that the first
// installation creates.
const (
	zooKeeperHeap  = "256m"
	kafkaHeap      = "512m"
	quickStart     = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=" + testenv.SharedDir + "/kafka-" + kafka.DefaultVersion + ".jsa"
	topicName      = "user-behavior-topic"
	retentionKey   = "offsets.retention.minutes"
	firstRetention = 10080
)

func (c cluster) topic() kafka.Topic {
	return kafka.Topic{Name: topicName, Partitions: 3, ReplicationFactor: 3}
}

// config returns the stack file for the existing machines.
func (c cluster) config() string {
	var b strings.Builder
	b.WriteString(machinesConfig(c.machines))
	fmt.Fprintf(&b, "    zookeeper: {heap: %s, jvmOptions: %q}\n", zooKeeperHeap, c.jvmOptions)
	fmt.Fprintf(&b, "    kafka: {allowAnonymous: true, heap: %s, jvmOptions: %q, config: {%s: \"%d\"}}\n",
		kafkaHeap, c.jvmOptions, retentionKey, c.retention)
	t := c.topic()
	fmt.Fprintf(&b, "    topics:\n      - {name: %s, partitions: %d, replicationFactor: %d}\n", t.Name, t.Partitions, t.ReplicationFactor)
	return b.String()
}

// machinesConfig returns the beginning of a stack file, up to the machines and their SSH settings.
func machinesConfig(machines []testenv.Machine) string {
	var b strings.Builder
	fmt.Fprintf(&b, "config:\n  weir:cluster:\n    name: %s\n    machines:\n", stack)
	for _, m := range machines {
		fmt.Fprintf(&b, "      - {name: %s, address: %s, hostKey: %q}\n", m.Name, m.Address, m.HostKey)
	}
	fmt.Fprintf(&b, "    ssh: {user: root, privateKeyFile: %q}\n", machines[0].PrivateKeyFile)
	return b.String()
}

func (c cluster) service(component, heap string) jvm.Service {
	return jvm.Service{
		Heap: heap, JVMOptions: c.jvmOptions,
		Release: machine.Release{Name: kafka.ReleaseName, Version: kafka.DefaultVersion, Digest: c.digest, Root: "/opt/weir/" + component},
	}
}

func (c cluster) ensemble() zookeeper.Spec {
	s := zookeeper.Spec{Cluster: stack, Service: c.service(zookeeper.Component, zooKeeperHeap)}
	for i, m := range c.machines {
		s.Members = append(s.Members, zookeeper.Member{Machine: m.Name, ID: i + 1, Address: m.Address})
	}
	return s.WithDefaults()
}

func (c cluster) brokers() kafka.Spec {
	s := kafka.Spec{
		Cluster: stack, Service: c.service(kafka.Component, kafkaHeap), ZooKeeper: c.ensemble().Connect(),
	}
	s.Config = map[string]string{retentionKey: fmt.Sprint(c.retention)}
	for i, m := range c.machines {
		s.Brokers = append(s.Brokers, kafka.Broker{Machine: m.Name, ID: int32(i), Address: m.Address, After: []string{zookeeper.Unit}})
	}
	return s.WithDefaults()
}

// component maps each machine to its target for one component.
type component = map[string]fleet.Target

// components returns the host, ZooKeeper and Kafka components, exactly as weir declares them for this stack
// file.
func (c cluster) components() ([]component, error) {
	ensemble, err := zookeeper.States(c.ensemble())
	if err != nil {
		return nil, err
	}
	brokers, err := kafka.States(c.brokers())
	if err != nil {
		return nil, err
	}
	hosts := map[string]machine.State{}
	for _, m := range c.machines {
		hosts[m.Name] = host.State(host.Spec{Cluster: stack, Machine: m.Name, Architecture: runtime.GOARCH, Java: true})
	}
	var all []component
	for _, states := range []map[string]machine.State{hosts, ensemble, brokers} {
		targets := component{}
		for _, m := range c.machines {
			targets[m.Name] = fleet.Target{Host: sshHost(m), State: states[m.Name]}
		}
		all = append(all, targets)
	}
	return all, nil
}

// sshHost returns the SSH address and keys of a machine.
func sshHost(m testenv.Machine) remote.Host {
	return remote.Host{Name: m.Name, Address: m.Address, User: "root", PrivateKeyFile: m.PrivateKeyFile, HostKey: m.HostKey}
}
