package encryption

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cenkalti/backoff/v5"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

// Brokers must be able to reach each other at every step, over a listener that all of them have and with a CA
// that all of them trust.
func TestTLSSteps(t *testing.T) {
	plain, first, second := kafkatest.Combined("4.4.0").WithDefaults(), kafkatest.Encrypted("first"), kafkatest.Encrypted("second")
	old := newCA(t)
	successor := newCA(t).Certificate + old.Certificate
	has := func(s kafka.Spec, plaintext bool) *kafka.TLS {
		if s.TLS == nil {
			return nil
		}
		return &kafka.TLS{AuthorityMark: s.TLS.AuthorityMark, Port: s.TLS.Port, BrokersPort: s.TLS.BrokersPort, PlainInterBroker: plaintext}
	}
	all := func(t *kafka.TLS) map[string]*kafka.TLS { return map[string]*kafka.TLS{"m1": t, "m2": t, "m3": t} }
	for _, c := range []struct {
		name string
		to   kafka.Spec
		now  map[string]*kafka.TLS
		want []string
	}{
		{"a new cluster", first, nil, nil},
		{"TLS already enabled", first, all(has(first, false)), nil},
		{"TLS already disabled", plain, all(nil), nil},
		{"on", first, all(nil), []string{textOpen, textTLS}},
		{"on, interrupted while adding the listeners", first, map[string]*kafka.TLS{"m1": has(first, true), "m2": nil, "m3": nil}, []string{textOpen, textTLS}},
		{"on, interrupted after adding the listeners", first, map[string]*kafka.TLS{"m1": has(first, false), "m2": has(first, true), "m3": has(first, true)}, nil},
		{"off", plain, all(has(first, false)), []string{textPlaintext, textClose}},
		{"off, interrupted halfway", plain, map[string]*kafka.TLS{"m1": has(first, true), "m2": has(first, false)}, []string{textPlaintext, textClose}},
		{"off, interrupted after switching to plaintext", plain, map[string]*kafka.TLS{"m1": nil, "m2": has(first, true), "m3": has(first, true)}, nil},
		{"another CA", second, all(has(first, false)), []string{textPlaintext, textRenew, textTLS}},
		{"a successor CA", kafkatest.Encrypted(successor), all(has(kafkatest.Encrypted(old.Certificate), false)), nil},
		{"another CA while inter-broker traffic is plaintext", second, all(has(first, true)), []string{textOpen, textTLS}},
	} {
		steps, err := Encryption{Spec: c.to, Previous: []kafka.Spec{first}}.tlsSteps(c.now)
		if err != nil {
			t.Errorf("%s: %v", c.name, err)
		}
		var texts []string
		for _, s := range steps {
			texts = append(texts, s.Text)
		}
		if !slices.Equal(texts, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, texts, c.want)
		}
	}
}

func TestTLSSteps_RejectsNewMachineDuringListenerChange(t *testing.T) {
	first, two := kafkatest.Encrypted("first"), kafkatest.Combined("4.4.0").WithDefaults()
	two.Brokers = two.Brokers[:2]
	_, err := Encryption{Spec: first, Previous: []kafka.Spec{two}}.tlsSteps(map[string]*kafka.TLS{"m1": nil, "m2": nil})
	if _, refused := errors.AsType[*backoff.PermanentError](err); !refused {
		t.Errorf("got %v, want a refusal that no waiting removes", err)
	}
}

func TestInterBrokerChanges(t *testing.T) {
	plain, first := kafkatest.Combined("4.4.0").WithDefaults(), kafkatest.Encrypted("first")
	for _, c := range []struct {
		name  string
		to    kafka.Spec
		was   []kafka.Spec
		now   map[string]*kafka.TLS
		moves bool
	}{
		{"unchanged", first, []kafka.Spec{first}, map[string]*kafka.TLS{"m1": {AuthorityMark: first.TLS.AuthorityMark, BrokersPort: 9091}}, false},
		{"another port", first, []kafka.Spec{first}, map[string]*kafka.TLS{"m1": {AuthorityMark: first.TLS.AuthorityMark, BrokersPort: 9191}}, true},
		{"plaintext, unchanged", plain, []kafka.Spec{plain}, map[string]*kafka.TLS{"m1": nil}, false},
		{"TLS listeners added but unused", first, []kafka.Spec{plain}, map[string]*kafka.TLS{"m1": {AuthorityMark: first.TLS.AuthorityMark, PlainInterBroker: true}}, true},
		{"last rolling restart when disabling TLS", plain, []kafka.Spec{first}, map[string]*kafka.TLS{"m1": {PlainInterBroker: true}}, true},
		{"no broker responds", first, []kafka.Spec{plain}, nil, true},
		{"no broker responds, and nothing changes", first, []kafka.Spec{first}, nil, false},
	} {
		if got := (Encryption{Spec: c.to, Previous: c.was}).interBrokerChanges(c.now); got != c.moves {
			t.Errorf("%s: got %t, want %t", c.name, got, c.moves)
		}
	}
}

// If the stack's state is lost, the only copies of the certificates are on the machines.
func TestTLSSteps_KeepsCertificatesMissingFromState(t *testing.T) {
	first := kafkatest.Encrypted("first")
	is := &kafka.TLS{AuthorityMark: first.TLS.AuthorityMark, Port: 9094, BrokersPort: 9091}
	steps, err := Encryption{Spec: kafkatest.Combined("4.4.0")}.tlsSteps(map[string]*kafka.TLS{"m1": is, "m2": is})
	if err != nil {
		t.Fatal(err)
	}
	if text := kafkatest.File(t, steps[0].States["m3"], "server.properties").Content; strings.Contains(text, "ssl.") {
		t.Errorf("a broker that is down, and whose certificate nobody knows, gets\n%s", text)
	}
	state := steps[0].States["m1"]
	if f := kafkatest.File(t, state, "broker-"+first.TLS.AuthorityMark+".pem"); !f.Once || !strings.Contains(kafkatest.File(t, state, "server.properties").Content, "\ninter.broker.listener.name=PLAINTEXT\n") {
		t.Errorf("got %+v; want the file as it is, and brokers that do not need it", f)
	}
	lost, err := Encryption{Spec: kafkatest.Combined("4.4.0"), Previous: []kafka.Spec{first}}.tlsSteps(map[string]*kafka.TLS{"m1": is, "m2": is})
	if err != nil {
		t.Fatal(err)
	}
	if f := kafkatest.File(t, lost[0].States["m3"], "broker-"+first.TLS.AuthorityMark+".pem"); f.Once || f.Content == "" {
		t.Errorf("got %+v; want a broker that is down to have its certificate, as it may lack it", f)
	}
}
