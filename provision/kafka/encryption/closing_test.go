package encryption

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/certificate"
	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/storage"
	"weir/provision/remote/remotetest"
)

func authority(t *testing.T) certificate.Pair {
	t.Helper()
	made, err := certificate.NewAuthority("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// Each node must have the listeners of a stage before another uses them.
func TestAClusterIsClosedAndOpenedInSteps(t *testing.T) {
	first, second := authority(t), authority(t)
	shut, next := kafkatest.Closed(first.Certificate), kafkatest.Closed(second.Certificate+first.Certificate)
	moved, open := shut.AtStage(kafka.Moved), kafkatest.Encrypted(first.Certificate)
	at := func(stages ...int) map[string]kafka.Login {
		now := map[string]kafka.Login{}
		for i, stage := range stages {
			l := kafka.Login{TLS: open.TLS}
			if stage > 0 {
				l = kafka.Login{TLS: shut.TLS, Security: shut.AtStage(order[stage-1]).Security}
			}
			now[shut.Brokers[i].Machine] = l
		}
		return now
	}
	for _, c := range []struct {
		name string
		to   kafka.Spec
		now  map[string]kafka.Login
		want []string
	}{
		{"a new cluster", shut, nil, nil},
		{"a closed cluster", shut, at(3, 3, 3), nil},
		{"a closed cluster, with an authority that succeeds the old one", next, at(3, 3, 3), nil},
		{"an open one", open, at(0, 0, 0), nil},
		{"an open one, whose clients have to move", moved, at(0, 0, 0), []string{toClosed[1], toClosed[2]}},
		{"the same, cut off in the first roll", moved, at(1, 0, 0), []string{toClosed[1], toClosed[2]}},
		{"the same, cut off in the second", moved, at(2, 1, 1), []string{toClosed[2]}},
		{"the same, cut off while a broker was stopped", moved, at(1, 0), []string{toClosed[1], toClosed[2]}},
		{"all clients have moved", shut, at(2, 2, 2), []string{toClosed[3]}},
		{"the same, cut off", shut, at(3, 2, 2), []string{toClosed[3]}},
		{"state lost, and open", shut, at(0, 0, 0), []string{toClosed[1], toClosed[2], toClosed[3]}},
		{"opened again", open, at(3, 3, 3), []string{toOpen[2], toOpen[1], toOpen[0]}},
		{"the same, cut off", open, at(1, 2, 2), []string{toOpen[1], toOpen[0]}},
		{"given up half way", open, at(2, 2, 2), []string{toOpen[1], toOpen[0]}},
		{"opened, with another authority", kafkatest.Encrypted("second"), at(3, 3, 3), []string{toOpen[2], toOpen[1], toOpen[0], textPlainly, textRenew, textTLS}},
		{"opened, without TLS", kafkatest.Combined("4.4.0"), at(3, 3, 3), []string{toOpen[2], toOpen[1], toOpen[0], textPlainly, textClose}},
	} {
		e := Encryption{Spec: c.to.WithDefaults()}
		e.Roll.Admin = kafkatest.Silent(t, "4.4.0")
		steps, err := e.way(c.now)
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

// Nodes of a closed cluster that do not trust each other are none.
func TestAnAuthorityThatNoBrokerTrustsIsRefused(t *testing.T) {
	old, other := authority(t), authority(t)
	is := kafkatest.Closed(old.Certificate)
	now := map[string]kafka.Login{"m1": {TLS: is.TLS, Security: is.Security}}
	if steps, err := (Encryption{Spec: kafkatest.Closed(other.Certificate)}).way(now); len(steps) > 0 || err == nil || !strings.Contains(err.Error(), "ops down --forget") {
		t.Errorf("got %v, %v; want a refusal that says what to do", steps, err)
	}
}

func TestControllersThatLearnNoNewPortsAreNotMoved(t *testing.T) {
	shut := kafkatest.Closed("first")
	shut.Version, shut.Release.Version = "3.9.2", "3.9.2"
	running := kafka.Login{TLS: shut.TLS, Security: shut.Security}
	now := map[string]kafka.Login{"m1": running, "m2": running, "m3": running}
	if steps, err := (Encryption{Spec: shut}).way(now); len(steps) > 0 || err != nil {
		t.Errorf("a closed cluster stays: got %v, %v", steps, err)
	}
	now["m1"] = kafka.Login{TLS: shut.TLS}
	if _, err := (Encryption{Spec: shut}).way(now); err == nil || !strings.Contains(err.Error(), "Kafka 3.9.2 can be neither closed nor opened") {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestClientsAreFoundByTheirConnections(t *testing.T) {
	// 10.0.0.9 and ::ffff:10.0.0.9 at 9092, 10.0.0.8 at 9094, a listener, and a connection from here.
	const said = `0B00000A:2384 0900000A:D431
0000000000000000FFFF00000B00000A:2384 0000000000000000FFFF00000900000A:D432
0B00000A:2386 0800000A:D433
0B00000A:D434 0900000A:2384
garbage
`
	m := remotetest.New("m1").On(remotetest.Any(), remotetest.Stdout(said))
	got, err := Connected(context.Background(), map[string]storage.Disk{"m1": {Machine: m}}, 9092, 9094)
	want := []Client{{netip.MustParseAddr("10.0.0.8"), 9094}, {netip.MustParseAddr("10.0.0.9"), 9092}}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}

// An open cluster has no certificates for its controllers.
func TestControllersGetCertificatesBeforeTheyAreReachedByThem(t *testing.T) {
	shut, open := kafkatest.ClosedDedicated("first"), kafkatest.Encrypted("first")
	open.Controllers = shut.Controllers
	now := map[string]kafka.Login{}
	for _, b := range open.Brokers {
		now[b.Machine] = kafka.Login{TLS: open.TLS}
	}
	steps, err := Encryption{Spec: shut.AtStage(kafka.Moved), Was: []kafka.Spec{open}}.way(now)
	if err != nil {
		t.Fatal(err)
	}
	if key := kafkatest.File(t, steps[0].States["m4"], "broker-"+certificate.Mark("first")+".pem"); key.Content != "key and certificate of m4" {
		t.Errorf("the first roll gives the controller on m4 %+v, want its certificate", key)
	}
}
