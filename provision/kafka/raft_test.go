package kafka_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/storecopy"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/raftcert"
	"weir/provision/machine"
	"weir/testenv/golden"
)

func TestRaftCertificates_TrackedNodes(t *testing.T) {
	clientsOnly, mutual := kafkatest.Combined("4.4.0"), kafkatest.Combined("4.4.0")
	clientsOnly.TLS = &kafka.TLS{}
	mutual.TLS, mutual.Security = &kafka.TLS{}, &kafka.Security{}
	broker := raftcert.Node{Unit: kafka.Unit, Config: "/etc/weir/kafka/server.properties"}
	controller := raftcert.Node{Unit: kafka.ControllerUnit, Config: "/etc/weir/kafka/controller.properties"}
	for _, c := range []struct {
		name, machine string
		spec          kafka.Spec
		want          []raftcert.Node
	}{
		{"plaintext controller listener", "m1", clientsOnly, nil},
		{"combined mode", "m1", mutual, []raftcert.Node{broker}},
		{"broker only", "m2", secured(), []raftcert.Node{broker}},
		{"dedicated controller", "m1", secured(), []raftcert.Node{broker, controller}},
	} {
		t.Run(c.name, func(t *testing.T) {
			states, err := kafka.States(c.spec)
			if err != nil {
				t.Fatal(err)
			}
			var got []raftcert.Node
			for _, v := range states[c.machine].Services {
				for _, check := range v.RestartChecks {
					if n, is := check.(raftcert.Node); is {
						got = append(got, n)
					}
				}
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("got %v, want %v", got, c.want)
			}
		})
	}
}

func TestRaftCertificates_Plan(t *testing.T) {
	states, err := kafka.States(secured())
	if err != nil {
		t.Fatal(err)
	}
	want := states["m1"]
	want.Releases = nil
	golden.Compare(t, "own/"+raftcert.Unit, kafkatest.File(t, want, raftcert.Unit).Content)
	is := runningWithoutRecorder(want)
	if plan := machine.Diff("m1", want, is); plan.Interrupts() || plan.Starts() {
		t.Errorf("installing the recorder on a running cluster starts or restarts a node: %v", plan.Steps)
	}

	running := is.Services[kafka.ControllerUnit]
	running.RestartReasons = raftReasons(t, "node\t1\t0\t0\t0\t1\t\t\t\t0")
	is.Services[kafka.ControllerUnit] = running
	var restarts []string
	plan := machine.Diff("m1", want, is)
	for _, s := range plan.Steps {
		if s.Action == machine.Restart && s.Scheduled {
			restarts = append(restarts, s.Target+": "+s.Detail)
		}
	}
	if !plan.Interrupts() || !slices.Equal(restarts, []string{kafka.ControllerUnit + ": " + raftcert.Report{TrustChanged: true}.RestartReason()}) {
		t.Errorf("got restarts %q, want a gated restart of the controller with its reason", restarts)
	}
	// Without drift, the engine would not update the resource.
	if !slices.ContainsFunc(machine.Drift(want, is), func(d machine.Difference) bool { return strings.Contains(d.Found, "restart due") }) {
		t.Error("the restart is not reported as drift")
	}
	for _, pending := range []bool{false, true} {
		running.RestartPending = pending
		is.Services[kafka.ControllerUnit] = running
		if got := slices.ContainsFunc(machine.Drift(want, is), machine.Difference.OnlyCertificate); got == pending {
			t.Errorf("another restart is pending: %t: got OnlyCertificate %t, want %t", pending, got, !pending)
		}
	}
}

func TestRaftCertificates_RenewalRestartsInTheSameRun(t *testing.T) {
	const year = 365 * 24 * time.Hour
	now := time.Now()
	ca, err := certificate.NewCA("test", now.Add(-5*year))
	if err != nil {
		t.Fatal(err)
	}
	issue := func(age time.Duration) certificate.Pair {
		pair, err := ca.Issue("192.0.2.1", now.Add(-age))
		if err != nil {
			t.Fatal(err)
		}
		return pair
	}
	spec, renewed := kafkatest.Combined("4.4.0"), issue(0)
	spec.TLS, spec.Security = &kafka.TLS{Authority: ca.Certificate, Certificates: map[string]string{"m1": renewed.Key + renewed.Certificate}}, &kafka.Security{}
	states, err := kafka.States(spec)
	if err != nil {
		t.Fatal(err)
	}
	want := states["m1"]
	want.Releases = nil
	keyStore := kafkatest.File(t, want, "broker-"+certificate.ShortFingerprint(ca.Certificate)+".pem").Path
	for age, restarts := range map[time.Duration]bool{year: false, 4*year + year/2: true} {
		loaded, err := certificate.Parse(issue(age).Certificate)
		if err != nil {
			t.Fatal(err)
		}
		is := runningWithoutRecorder(want)
		file, node := is.Files[keyStore], is.Services[kafka.Unit]
		file.SHA256 = "previous"
		node.RestartReasons = raftReasons(t, fmt.Sprintf("node\t%d\t%d\t%d\t0\t0\t%s\t%s\t%[5]s\t0",
			now.Unix(), loaded.NotBefore.Unix(), loaded.NotAfter.Unix(), keyStore, base64.StdEncoding.EncodeToString(loaded.Raw)))
		is.Files[keyStore], is.Services[kafka.Unit] = file, node
		if plan := machine.Diff("m1", want, is); plan.Interrupts() != restarts {
			t.Errorf("loaded certificate expires %s: restart is %t, want %t: %v", loaded.NotAfter, plan.Interrupts(), restarts, plan.Steps)
		}
	}
}

// runningWithoutRecorder returns a machine that matches the state, except that the recorder is not installed yet.
func runningWithoutRecorder(want machine.State) machine.Observed {
	is := machine.Observed{Files: map[string]machine.ObservedFile{}, Services: map[string]machine.ObservedService{}}
	for _, f := range want.Files {
		if !strings.Contains(f.Path, "raft-certificates") {
			is.Files[f.Path] = machine.ObservedFile{Entry: machine.Entry{Kind: "regular file", Owner: f.Owner, Group: f.Group, Mode: f.Mode}, SHA256: machine.Digest(f.Content)}
		}
	}
	for _, v := range want.Services {
		if v.Unit != raftcert.Unit {
			is.Services[v.Unit] = machine.ObservedService{Load: "loaded", Active: "active", Sub: "running", Enabled: true}
		}
	}
	return is
}

// withOwnStores returns the state of a machine whose broker and dedicated controller use the user's key stores.
func withOwnStores(t *testing.T, controllerConfig map[string]string) machine.State {
	t.Helper()
	spec := secured()
	spec.TLS, spec.Security = nil, nil
	spec.Listen([]kafka.Listener{{Name: "PEERS", Protocol: kafka.SSL, Port: 9092}, {Name: "CONTROLLER", Protocol: kafka.SSL, Port: 9093}})
	spec.Config = map[string]string{"ssl.keystore.location": "/etc/pki/node.pem", "ssl.truststore.location": "/etc/pki/ca.pem"}
	spec.ControllerConfig = controllerConfig
	states, err := kafka.States(spec)
	if err != nil {
		t.Fatal(err)
	}
	state := states["m1"]
	state.Releases = nil
	return state
}

func TestRaftCertificates_ClientAuthInControllerConfig(t *testing.T) {
	for value, want := range map[string]bool{"required": true, "none": false} {
		files := withOwnStores(t, map[string]string{"ssl.client.auth": value}).Files
		if got := slices.ContainsFunc(files, func(f machine.File) bool { return f.Path == "/etc/weir/kafka/"+raftcert.ClientAuthFile }); got != want {
			t.Errorf("%s: the machine has %s: %t, want %t", value, raftcert.ClientAuthFile, got, want)
		}
	}
}

func TestCertificatesUnit_StartTimeoutRestartsNoNode(t *testing.T) {
	want := withOwnStores(t, nil)
	unit := kafkatest.File(t, want, storecopy.Unit)
	if !strings.Contains(unit.Content, "\nTimeoutStartSec=300\n") {
		t.Errorf("the start timeout does not cover javac and the checker:\n%s", unit.Content)
	}
	is := runningWithoutRecorder(want)
	previous := is.Files[unit.Path]
	previous.SHA256 = "previous"
	is.Files[unit.Path] = previous
	if plan := machine.Diff("m1", want, is); plan.Interrupts() {
		t.Errorf("changing the unit restarts a node: %v", plan.Steps)
	}
}

// raftReasons interprets a line that the script prints for the unit "node".
func raftReasons(t *testing.T, line string) []machine.RestartReason {
	t.Helper()
	reason, err := raftcert.Node{Unit: "node"}.Read(t.Context(), nil, []string{line})
	if err != nil {
		t.Fatal(err)
	}
	return []machine.RestartReason{reason}
}
