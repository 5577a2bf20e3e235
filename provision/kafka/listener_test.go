package kafka_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/storecopy"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/testenv/golden"
)

// secured returns a cluster as an Ansible collection would set it up: SCRAM over TLS for brokers and clients,
// PLAIN for the controllers, and user-provided keystores.
func secured() kafka.Spec {
	s := kafkatest.Combined("4.4.0")
	s.Listen([]kafka.Listener{{Name: "BROKER", Protocol: "SASL_SSL", Port: 9091}, {Name: "INTERNAL", Protocol: "SSL", Port: 9092}, {Name: "CONTROLLER", Protocol: "SASL_SSL", Port: 9093}})
	s.Controllers = []kafka.Controller{{Machine: "m1", ID: 9991, Address: s.Brokers[0].Address}}
	s.Config = map[string]string{
		"sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-512", "sasl.mechanism.controller.protocol": "PLAIN", "sasl.enabled.mechanisms": "SCRAM-SHA-512",
		"ssl.keystore.location": "/var/ssl/private/kafka_broker.keystore.jks", "ssl.truststore.location": "/etc/ssl/company.pem", "ssl.truststore.type": "PEM",
		"listener.name.internal.ssl.client.auth":           "required",
		"listener.name.controller.sasl.enabled.mechanisms": "PLAIN",
		"listener.name.internal.ssl.keystore.type":         "PEM", // same as the inferred default
		"listener.name.internal.ssl.keystore.location":     "/etc/letsencrypt/live/m/privkey.pem,/etc/letsencrypt/live/m/fullchain.pem",
		"authorizer.class.name":                            "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:admin",
	}
	s.ControllerConfig = map[string]string{"ssl.keystore.location": "/var/ssl/private/kafka_controller.keystore.jks"}
	s.Secrets = map[string]string{
		"ssl.keystore.password":                               "a: b\\c",
		"listener.name.broker.scram-sha-512.sasl.jaas.config": `org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="secret";`,
		"listener.name.controller.plain.sasl.jaas.config":     `org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="other";`,
	}
	return s.WithDefaults()
}

func TestStates_CustomListeners(t *testing.T) {
	states, err := kafka.States(secured())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"server.properties", "controller.properties", "login.properties", "controller-login.properties", "secrets.properties", "certificates.sh", storecopy.Unit, kafka.Unit,
	} {
		f := kafkatest.File(t, states["m1"], name)
		golden.Compare(t, "own/"+name, f.Content)
		if secret := name == "secrets.properties"; f.Secret != secret || !secret && strings.Contains(f.Content, `password="`) {
			t.Errorf("%s: secret is %t, want that of secrets alone\n%s", name, f.Secret, f.Content)
		}
	}
	for _, step := range machine.Explain(machine.Diff("m1", states["m1"], machine.Observed{}), machine.Observed{}).Steps {
		if strings.HasSuffix(step.Target, ".java") && step.Diff != "" {
			t.Errorf("the plan prints the source code in %s", step.Target)
		}
	}
	if err := states["m1"].Validate(); err != nil {
		t.Error(err)
	}
	if files := states["m2"].Requires.Files; slices.Contains(files, "/var/ssl/private/kafka_controller.keystore.jks") || !slices.Contains(files, "/etc/letsencrypt/live/m/fullchain.pem") {
		t.Errorf("a machine without a controller needs %q", files)
	}
}

// An upgrade of weir changes the script, which must not restart a node.
func TestStates_ReloadAvoidsWrongConfigCommand(t *testing.T) {
	s := secured()
	s.Version, s.Release.Version = kafka.WrongConfigCommand, kafka.WrongConfigCommand
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	script := kafkatest.File(t, states["m1"], "certificates.sh")
	if strings.Contains(script.Content, "kafka-configs.sh") || !strings.Contains(script.Content, "/bin/kafka-run-class.sh kafka.admin.ConfigCommand ") {
		t.Errorf("the script does not run the class directly:\n%s", script.Content)
	}
	for _, service := range states["m1"].Services {
		if service.Unit != storecopy.Unit && slices.Contains(service.Watches, script.Path) {
			t.Errorf("%s restarts when %s changes", service.Unit, script.Path)
		}
	}
}

func TestRead_CustomListenersRoundTrip(t *testing.T) {
	want := secured()
	delete(want.Config, "listener.name.internal.ssl.keystore.type")
	delete(want.Config, "ssl.truststore.type")
	states, err := kafka.States(want)
	if err != nil {
		t.Fatal(err)
	}
	texts := textsOf(states["m1"])
	got, err := kafka.Read(texts, want.Version, "")
	if err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got.Listened(), want.Listened()) || !maps.Equal(got.Config, want.Config) || !maps.Equal(got.Secrets, want.Secrets) {
		t.Errorf("got\n%v %v %v\nwant\n%v %v %v", got.Listened(), got.Config, got.Secrets, want.Listened(), want.Config, want.Secrets)
	}
	if c, _, ok := kafka.ReadController(texts); !ok || c.ControllerConfig["ssl.keystore.location"] != want.ControllerConfig["ssl.keystore.location"] {
		t.Errorf("got %v of the controller", c.ControllerConfig)
	}
	plain, err := kafka.States(kafkatest.Combined("4.4.0"))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := kafka.Read(textsOf(plain["m1"]), "4.4.0", ""); err != nil || got.OwnListeners() {
		t.Errorf("the usual listener was read as %v, %v", got.Listeners, err)
	}
}

func TestCheckListenerChange_KeepsNodesFromBeingCutOff(t *testing.T) {
	was := secured()
	with := func(listeners ...kafka.Listener) kafka.Spec {
		s := secured()
		s.Listen(listeners)
		return s
	}
	broker, internal, controller := was.Listeners[0], was.Listeners[1], was.ControllerListener()
	for _, c := range []struct {
		name   string
		to     kafka.Spec
		refuse bool
	}{
		{"unchanged", was, false},
		{"client listener added", with(broker, internal, controller, kafka.Listener{Name: "NEW", Protocol: "SSL", Port: 9099}), false},
		{"client listener removed", with(broker, controller), false},
		{"existing listener becomes the inter-broker listener", with(internal, broker, controller), false},
		{"new listener becomes the inter-broker listener", with(kafka.Listener{Name: "NEW", Protocol: "SSL", Port: 9099}, broker, internal, controller), true},
		{"inter-broker listener removed", with(internal, controller), true},
		{"controller protocol changed", with(broker, internal, kafka.Listener{Name: "CONTROLLER", Protocol: "SSL", Port: 9093}), true},
		{"replaced by the default listeners", kafkatest.Combined("4.4.0").WithDefaults(), true},
		{"client port changed", with(broker, kafka.Listener{Name: "INTERNAL", Protocol: "SSL", Port: 9099}, controller), true},
		{"new inter-broker user", withCredentials("second", "new", "PLAIN"), false},
		{"inter-broker password changed", withCredentials("admin", "new", "PLAIN"), true},
		{"controller user that is not yet accepted", withCredentials("admin", "secret", "PLAIN", "second"), true},
		{"mechanism that is not yet enabled", withCredentials("admin", "secret", "SCRAM-SHA-256"), true},
	} {
		if err := c.to.Moved(was); (err != nil) != c.refuse {
			t.Errorf("%s: got %v, want a refusal: %t", c.name, err, c.refuse)
		}
	}
	known := withCredentials("admin", "secret", "PLAIN")
	known.Secrets["listener.name.controller.plain.sasl.jaas.config"] = strings.Replace(known.Secrets["listener.name.controller.plain.sasl.jaas.config"], ";", ` user_second="other" user_admin="other";`, 1)
	next := withCredentials("admin", "secret", "PLAIN", "second")
	next.Secrets["listener.name.controller.plain.sasl.jaas.config"] = strings.Replace(next.Secrets["listener.name.controller.plain.sasl.jaas.config"], ";", ` user_second="other" user_admin="other";`, 1)
	if err := next.Moved(known); err != nil {
		t.Errorf("a user of controllers whom all know: %v", err)
	}
}

// withCredentials returns a cluster whose brokers use the given inter-broker credentials and mechanism. They
// authenticate to the controllers with PLAIN.
func withCredentials(user, password, mechanism string, atControllers ...string) kafka.Spec {
	s := secured()
	if mechanism != "PLAIN" {
		s.Config["sasl.mechanism.inter.broker.protocol"] = mechanism
	}
	const module = "org.apache.kafka.common.security.scram.ScramLoginModule"
	s.Secrets["listener.name.broker.scram-sha-512.sasl.jaas.config"] = fmt.Sprintf("%s required username=%q password=%q;", module, user, password)
	s.Secrets["listener.name.broker.scram-sha-256.sasl.jaas.config"] = s.Secrets["listener.name.broker.scram-sha-512.sasl.jaas.config"]
	for _, name := range atControllers {
		at := "listener.name.controller.plain.sasl.jaas.config"
		s.Secrets[at] = strings.Replace(s.Secrets[at], `"admin"`, `"`+name+`"`, 1)
	}
	return s
}

// The cases mimic handwritten server.properties files.
func TestReadListeners(t *testing.T) {
	for _, c := range []struct {
		name  string
		lines map[string]string
		want  []kafka.Listener
	}{
		{"nothing", nil, []kafka.Listener{{Name: "PLAINTEXT", Protocol: "PLAINTEXT", Port: 9092}}},
		{"a protocol as the name", map[string]string{"listeners": "PLAINTEXT://:9092, SSL://h:9093", "security.inter.broker.protocol": "ssl"},
			[]kafka.Listener{{Name: "SSL", Protocol: "SSL", Port: 9093}, {Name: "PLAINTEXT", Protocol: "PLAINTEXT", Port: 9092}}},
		{"custom names", map[string]string{
			"listeners": "internal://:9092,CONTROLLER://:9093,Broker://[fd00::1]:9091", "controller.listener.names": "CONTROLLER", "inter.broker.listener.name": "BROKER",
			"listener.security.protocol.map": "BROKER:SASL_SSL, internal:ssl,CONTROLLER:PLAINTEXT",
		}, []kafka.Listener{{Name: "BROKER", Protocol: "SASL_SSL", Port: 9091}, {Name: "INTERNAL", Protocol: "SSL", Port: 9092}, {Name: "CONTROLLER", Protocol: "PLAINTEXT", Port: 9093}}},
	} {
		if got := listener.Read(c.lines); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
