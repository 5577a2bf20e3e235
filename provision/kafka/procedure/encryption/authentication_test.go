package encryption

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/data/storage"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/remote/remotetest"
)

func newCA(t *testing.T) certificate.Pair {
	t.Helper()
	made, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// Every node must have the listeners of a stage before any node uses them.
func TestPlanStages_EnablesAndDisablesAuthentication(t *testing.T) {
	first, second := newCA(t), newCA(t)
	secured, next := kafkatest.Secured(first.Certificate), kafkatest.Secured(second.Certificate+first.Certificate)
	moved, open := secured.AtStage(kafka.Moved), kafkatest.Encrypted(first.Certificate)
	at := func(stages ...int) map[string]kafka.Login {
		now := map[string]kafka.Login{}
		for i, stage := range stages {
			l := kafka.Login{TLS: open.TLS}
			if stage > 0 {
				l = kafka.Login{TLS: secured.TLS, Security: secured.AtStage(order[stage-1]).Security}
			}
			now[secured.Brokers[i].Machine] = l
		}
		return now
	}
	for _, c := range []struct {
		name string
		to   kafka.Spec
		now  map[string]kafka.Login
		want []string
	}{
		{"a new cluster", secured, nil, nil},
		{"a secured cluster", secured, at(3, 3, 3), nil},
		{"a secured cluster with a successor CA", next, at(3, 3, 3), nil},
		{"an unauthenticated cluster", open, at(0, 0, 0), nil},
		{"enabling, clients not migrated yet", moved, at(0, 0, 0), []string{toSecured[1], toSecured[2]}},
		{"enabling, interrupted in the first rolling restart", moved, at(1, 0, 0), []string{toSecured[1], toSecured[2]}},
		{"enabling, interrupted in the second rolling restart", moved, at(2, 1, 1), []string{toSecured[2]}},
		{"enabling, interrupted while a broker was stopped", moved, at(1, 0), []string{toSecured[1], toSecured[2]}},
		{"all clients have moved", secured, at(2, 2, 2), []string{toSecured[3]}},
		{"all clients have moved, interrupted", secured, at(3, 2, 2), []string{toSecured[3]}},
		{"state lost, unauthenticated", secured, at(0, 0, 0), []string{toSecured[1], toSecured[2], toSecured[3]}},
		{"disabling", open, at(3, 3, 3), []string{toUnsecured[2], toUnsecured[1], toUnsecured[0]}},
		{"disabling, interrupted", open, at(1, 2, 2), []string{toUnsecured[1], toUnsecured[0]}},
		{"enabling abandoned halfway", open, at(2, 2, 2), []string{toUnsecured[1], toUnsecured[0]}},
		{"disabling with a new CA", kafkatest.Encrypted("second"), at(3, 3, 3), []string{toUnsecured[2], toUnsecured[1], toUnsecured[0], textPlaintext, textRenew, textTLS}},
	} {
		e := Encryption{Spec: c.to.WithDefaults()}
		e.Roll.Admin = kafkatest.RefusingAdmin(t, "4.4.0")
		steps, err := e.planStages(c.now)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		var texts []string
		for _, s := range steps {
			texts = append(texts, s.Text)
			for name, state := range s.States {
				if err := state.Validate(); err != nil {
					t.Errorf("%s: %s: %s: %v", c.name, s.Text, name, err)
				}
			}
		}
		if !slices.Equal(texts, c.want) {
			t.Errorf("%s: got\n%s\nwant\n%s", c.name, strings.Join(texts, "\n"), strings.Join(c.want, "\n"))
		}
	}
}

// ACLs can be deleted only while the brokers have an authorizer, and must not be deleted while they restrict anyone.
func TestWithRevocation_Position(t *testing.T) {
	ca := newCA(t).Certificate
	secured, open := kafkatest.Secured(ca), kafkatest.Encrypted(ca)
	ownAuthorizer := open
	ownAuthorizer.Config = map[string]string{"authorizer.class.name": "com.example.Authorizer"}
	closed, opened, plain := kafka.Login{TLS: secured.TLS, Security: secured.Security}, kafka.Login{TLS: secured.TLS, Security: secured.AtStage(kafka.Opened).Security}, kafka.Login{TLS: open.TLS}
	for _, c := range []struct {
		name     string
		to       kafka.Spec
		previous []kafka.Spec
		now      [3]kafka.Login
		want     []string
	}{
		{"disabling", open, []kafka.Spec{secured}, [3]kafka.Login{closed, closed, closed}, []string{toUnsecured[2], toUnsecured[1], textDeleteACLs, toUnsecured[0]}},
		{"disabling, interrupted in the last restart", open, []kafka.Spec{secured}, [3]kafka.Login{plain, opened, opened}, []string{toUnsecured[0]}},
		{"enabling", secured.AtStage(kafka.Moved), []kafka.Spec{open}, [3]kafka.Login{plain, plain, plain}, []string{toSecured[1], textRevokeLeftovers, toSecured[2]}},
		{"enabling, resumed", secured.AtStage(kafka.Moved), []kafka.Spec{secured, open}, [3]kafka.Login{opened, plain, plain}, []string{toSecured[1], textRevokeLeftovers, toSecured[2]}},
		{"enabling without a state", secured, nil, [3]kafka.Login{plain, plain, plain}, []string{toSecured[1], textRevokeLeftovers, toSecured[2], toSecured[3]}},
		{"disabling reverted", secured, []kafka.Spec{open, secured}, [3]kafka.Login{opened, opened, opened}, []string{toSecured[2], toSecured[3]}},
		{"ACLs in use with another authorizer", secured.AtStage(kafka.Moved), []kafka.Spec{ownAuthorizer}, [3]kafka.Login{plain, plain, plain}, []string{toSecured[1], toSecured[2]}},
	} {
		t.Run(c.name, func(t *testing.T) {
			e, now := Encryption{Spec: c.to.WithDefaults(), Previous: c.previous}, map[string]kafka.Login{}
			for i, l := range c.now {
				now[secured.Brokers[i].Machine] = l
			}
			steps, err := e.planStages(now)
			if err == nil {
				steps, err = e.withRevocation(t.Context(), steps, now)
			}
			var texts []string
			for i, s := range steps {
				texts = append(texts, s.Text)
				allows := i+1 < len(steps) && steps[i+1].Text == textDeleteACLs
				for name, state := range s.States {
					if got := strings.Contains(kafkatest.File(t, state, "server.properties").Content, "allow.everyone.if.no.acl.found=true"); got != allows {
						t.Errorf("%s: %s allows requests without an ACL: got %t, want %t", s.Text, name, got, allows)
					}
				}
			}
			if err != nil || !slices.Equal(texts, c.want) {
				t.Errorf("got %v,\n%s\nwant\n%s", err, strings.Join(texts, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

// Nodes of a secured cluster cannot work together unless they trust each other.
func TestPlanStages_RejectsUntrustedCA(t *testing.T) {
	old, other := newCA(t), newCA(t)
	is := kafkatest.Secured(old.Certificate)
	now := map[string]kafka.Login{"m1": {TLS: is.TLS, Security: is.Security}}
	if steps, err := (Encryption{Spec: kafkatest.Secured(other.Certificate)}).planStages(now); len(steps) > 0 || err == nil || !strings.Contains(err.Error(), "`ops down --forget`") {
		t.Errorf("got %v, %v; want a refusal that says what to do", steps, err)
	}
}

func TestPlanStages_RejectsRemovingTLSWithAuthentication(t *testing.T) {
	is := kafkatest.Secured("first")
	running := kafka.Login{TLS: is.TLS, Security: is.Security}
	steps, err := (Encryption{Spec: kafkatest.Combined("4.4.0")}).planStages(map[string]kafka.Login{"m1": running, "m2": running, "m3": running})
	if len(steps) > 0 || !errors.Is(err, errRemovesTLS) {
		t.Errorf("got %v, %v; want %v", steps, err, errRemovesTLS)
	}
}

func TestPlanStages_RejectsStageChangeOnKafka3(t *testing.T) {
	secured := kafkatest.Secured("first")
	secured.Version, secured.Release.Version = "3.9.2", "3.9.2"
	running := kafka.Login{TLS: secured.TLS, Security: secured.Security}
	now := map[string]kafka.Login{"m1": running, "m2": running, "m3": running}
	if steps, err := (Encryption{Spec: secured}).planStages(now); len(steps) > 0 || err != nil {
		t.Errorf("a closed cluster stays: got %v, %v", steps, err)
	}
	now["m1"] = kafka.Login{TLS: secured.TLS}
	if _, err := (Encryption{Spec: secured}).planStages(now); err == nil || !strings.Contains(err.Error(), "cannot enable or disable authentication on a running Kafka 3.9.2 cluster") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestConnected_ParsesProcNetTCP(t *testing.T) {
	// The lines are: 10.0.0.9 and ::ffff:10.0.0.9 on port 9092, 10.0.0.8 on port 9094, an outgoing connection,
	// and an unparsable line.
	const output = `0B00000A:2384 0900000A:D431
0000000000000000FFFF00000B00000A:2384 0000000000000000FFFF00000900000A:D432
0B00000A:2386 0800000A:D433
0B00000A:D434 0900000A:2384
garbage
`
	m := remotetest.New("m1").On(remotetest.Any(), remotetest.Stdout(output))
	got, err := Connected(context.Background(), map[string]storage.Disk{"m1": {Machine: m}}, 9092, 9094)
	want := []Client{{netip.MustParseAddr("10.0.0.8"), 9094}, {netip.MustParseAddr("10.0.0.9"), 9092}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// The controllers of an unauthenticated cluster have no certificates yet.
func TestPlanStages_InstallsControllerCertificatesFirst(t *testing.T) {
	secured, open := kafkatest.SecuredDedicated("first"), kafkatest.Encrypted("first")
	open.Controllers = secured.Controllers
	now := map[string]kafka.Login{}
	for _, b := range open.Brokers {
		now[b.Machine] = kafka.Login{TLS: open.TLS}
	}
	steps, err := Encryption{Spec: secured.AtStage(kafka.Moved), Previous: []kafka.Spec{open}}.planStages(now)
	if err != nil {
		t.Fatal(err)
	}
	if key := kafkatest.File(t, steps[0].States["m4"], "broker-"+certificate.ShortFingerprint("first")+".pem"); key.Content != "key and certificate of m4" {
		t.Errorf("the first roll gives the controller on m4 %+v, want its certificate", key)
	}
}

func TestSecuritySteps_GuardsClientsOfExternalListeners(t *testing.T) {
	ca := newCA(t)
	to := kafkatest.Secured(ca.Certificate).AtStage(kafka.Moved)
	to.ExternalListeners = []kafka.ExternalListener{{Name: "EXTERNAL", Port: 9192, Advertised: "{machine}.example.com"}}
	open := kafka.Login{TLS: kafkatest.Encrypted(ca.Certificate).TLS, Ports: []int{9092, 9192}}
	restarted := kafka.Login{TLS: to.TLS, Security: to.AtStage(kafka.Opened).Security, Ports: open.Ports}
	const external, plaintext = "0B00000A:23E8 0900000A:D431\n", "0B00000A:2384 0900000A:D431\n"
	for _, c := range []struct {
		name           string
		m1             kafka.Login
		connections    string
		force, refused bool
	}{
		{"an external client", open, external, false, true},
		{"an external client, with the flag", open, external, true, false},
		{"a client of the plaintext port", open, plaintext, false, false},
		{"a client that has authenticated", restarted, external, false, false},
		{"a new listener", kafka.Login{TLS: open.TLS, Ports: []int{9092}}, external, false, false},
	} {
		e := Encryption{Spec: to.WithDefaults(), ForceClosePorts: c.force}
		e.Roll.Disks = map[string]storage.Disk{"m1": {Machine: remotetest.New("m1").On(remotetest.Any(), remotetest.Stdout(c.connections))}}
		steps, err := e.securitySteps(t.Context(), map[string]kafka.Login{"m1": c.m1, "m2": open, "m3": open}, nil)
		if len(steps) != 3 || (err != nil) != c.refused {
			t.Errorf("%s: got %d steps and %v", c.name, len(steps), err)
		}
		if err != nil && (!strings.Contains(err.Error(), "10.0.0.9 on port 9192") || !strings.Contains(err.Error(), "`ops up --yes-disconnect-clients`")) {
			t.Errorf("%s: got %v, want the client and the flag", c.name, err)
		}
	}
}

func TestPlanStages_AcceptsTokensUntilLastRestart(t *testing.T) {
	ca := newCA(t)
	was := kafkatest.Secured(ca.Certificate)
	running := kafka.Login{TLS: was.TLS, Security: kafkatest.Secured(ca.Certificate).Security}
	was.Security.OAuth = &kafka.OAuth{Issuer: "https://idp.example", JWKSURL: "https://idp.example/keys", Audience: "kafka"}
	e := Encryption{Spec: kafkatest.Encrypted(ca.Certificate).WithDefaults(), Previous: []kafka.Spec{was}}
	steps, err := e.planStages(map[string]kafka.Login{"m1": running, "m2": running, "m3": running})
	if err != nil || len(steps) != 3 {
		t.Fatalf("got %d steps and %v, want three rolling restarts", len(steps), err)
	}
	oauthSettings := func(s machine.State) []string {
		lines := strings.Split(kafkatest.File(t, s, "server.properties").Content, "\n")
		return slices.DeleteFunc(lines, func(line string) bool { return !strings.Contains(strings.ToLower(line), "oauth") })
	}
	before, err := kafka.States(was)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range steps[:2] {
		if got, want := oauthSettings(s.States["m1"]), oauthSettings(before["m1"]); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", s.Text, got, want)
		}
		for _, name := range []string{"TokenValidator.java", kafka.Unit} {
			if kafkatest.File(t, s.States["m1"], name).Content != kafkatest.File(t, before["m1"], name).Content {
				t.Errorf("%s: %s changes", s.Text, name)
			}
		}
	}
}

func TestPortsAreClosed_FailsIfNoMachineRespondsInTime(t *testing.T) {
	var s kafka.Spec
	s.Cluster, s.Brokers = "test", []kafka.Broker{{Machine: "m1"}}
	disks := map[string]storage.Disk{"m1": {Machine: remotetest.New("m1")}}
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if closed, err := PortsAreClosed(ctx, s, disks); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %t and %v, want a timeout", closed, err)
	}
}
