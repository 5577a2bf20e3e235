// Package kafkatest provides specs, views and brokers for testing the Kafka packages.
//
// This package is not part of weir's public API.
package kafkatest

import (
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/jvm"
)

// Spec returns the article's cluster, with non-consecutive broker IDs.
func Spec() kafka.Spec {
	zk := []string{"weir-zookeeper.service"}
	return kafka.Spec{
		Cluster: "article",
		Brokers: []kafka.Broker{
			{Machine: "m1", ID: 0, Address: "192.168.1.1", After: zk},
			{Machine: "m2", ID: 1, Address: "192.168.1.2", After: zk},
			{Machine: "m3", ID: 7, Address: "192.168.1.3"},
		},
		ZooKeeper: []string{"192.168.1.1:2181", "192.168.1.2:2181", "192.168.1.3:2181"},
		Service: jvm.Service{
			Heap:    "512m",
			Release: machine.Release{Name: "kafka", Version: "3.9.2", Digest: strings.Repeat("ab", 32), Root: "/opt/weir/kafka"},
		},
	}
}

func File(t *testing.T, s machine.State, suffix string) machine.File {
	t.Helper()
	for _, f := range s.Files {
		if strings.HasSuffix(f.Path, "/"+suffix) {
			return f
		}
	}
	t.Fatalf("the state has no file %s", suffix)
	return machine.File{}
}

// Combined returns the article's cluster in KRaft combined mode.
func Combined(version string) kafka.Spec {
	s := Spec()
	s.Mode, s.Version, s.Release.Version, s.ZooKeeper = kafka.KRaft, version, version, nil
	for i := range s.Brokers {
		s.Brokers[i].After = nil
	}
	return s
}

// StaticQuorum returns a combined-mode cluster with the given controller.quorum.voters.
func StaticQuorum(voters string) kafka.Spec {
	s := Combined("3.9.2")
	s.Config = map[string]string{kafka.VotersKey: voters}
	return s
}

// InPhase returns the article's cluster in phase p, which must be a phase that users can declare.
func InPhase(t *testing.T, p kafka.Phase) kafka.Spec {
	t.Helper()
	s := Spec()
	s.Chroot = "/kafka"
	if p > kafka.InZooKeeper {
		s.Mode = kafka.KRaft
	}
	if p == kafka.InKRaft {
		s.ZooKeeper, s.Chroot = nil, ""
	}
	s = s.WithDefaults()
	if s.Phase() != p {
		t.Fatalf("the spec declares %q, want %q", s.Phase(), p)
	}
	return s
}

// Dedicated returns the article's cluster with three dedicated controllers, one of which shares a machine with
// a broker.
func Dedicated() kafka.Spec {
	s := Combined("4.4.0")
	s.Controllers = []kafka.Controller{
		{Machine: "m1", ID: 3001, Address: "192.168.1.1"}, {Machine: "m4", ID: 3002, Address: "192.168.1.4"}, {Machine: "m5", ID: 3003, Address: "192.168.1.5"},
	}
	return s
}

// Encrypted returns the article's cluster in combined mode with TLS enabled.
func Encrypted(caCert string) kafka.Spec {
	s := Combined("4.4.0")
	s.TLS = &kafka.TLS{Authority: caCert, Certificates: map[string]string{}}
	for _, b := range s.Brokers {
		s.TLS.Certificates[b.Machine] = "key and certificate of " + b.Machine
	}
	return s.WithDefaults()
}

// Secured returns the article's cluster in combined mode with authentication required.
func Secured(caCert string) kafka.Spec {
	s := Encrypted(caCert)
	s.ControllerPort, s.Security = 0, &kafka.Security{}
	return s.WithDefaults()
}

// SecuredDedicated is like [Secured], with dedicated controllers.
func SecuredDedicated(caCert string) kafka.Spec {
	s := Secured(caCert)
	s.Controllers = Dedicated().Controllers
	for _, c := range s.Controllers {
		s.TLS.Certificates[c.Machine] = "key and certificate of " + c.Machine
	}
	return s
}
