package kafka_test

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/testenv/golden"
)

func TestSecuredCluster_RoundTrip(t *testing.T) {
	s := kafkatest.Secured("the authority")
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	state, texts := states["m2"], map[string]string{}
	for _, f := range state.Files {
		texts[f.Path] = f.Content
	}
	for _, name := range []string{"server.properties", "login.properties"} {
		golden.Compare(t, "secured/"+name, kafkatest.File(t, state, name).Content)
	}
	if ports := state.Services[0].Ports; !slices.Equal(ports, []int{9091, 9094, 9096, 9097}) || s.Open() {
		t.Errorf("got ports %v, want no listener without TLS", ports)
	}
	read, err := kafka.Read(texts, s.Version, "")
	if err != nil || read.Security == nil || read.Security.Port != 9096 || len(read.Config) > 0 || read.WithDefaults().ControllerPort != 9097 {
		t.Errorf("read back: %+v, config %v, %v; want a closed cluster, and no settings of a person's", read.Security, read.Config, err)
	}
}

func TestSecuredCluster_ControllersHaveCertificates(t *testing.T) {
	states, err := kafka.States(kafkatest.SecuredDedicated("the authority"))
	if err != nil {
		t.Fatal(err)
	}
	golden.Compare(t, "secured/controller.properties", kafkatest.File(t, states["m4"], "controller.properties").Content)
	for _, name := range []string{"m1", "m4"} {
		key := kafkatest.File(t, states[name], "broker-"+certificate.ShortFingerprint("the authority")+".pem")
		services := states[name].Services
		if last := services[slices.IndexFunc(services, func(v machine.Service) bool { return v.Unit == kafka.ControllerUnit })]; key.Content != "key and certificate of "+name || !slices.Contains(last.Watches, key.Path) || name == "m1" && slices.Contains(services[0].Watches, key.Path) {
			t.Errorf("%s: got %+v, watched %v; want a certificate of its own, which controllers alone restart for", name, key, last.Watches)
		}
		if err := states[name].Validate(); err != nil {
			t.Errorf("%s: the state cannot be applied: %v", name, err)
		}
	}
}

func TestSecuredCluster_WritesOnlyKnownSettings(t *testing.T) {
	for _, version := range []string{"3.9.2", "4.4.0"} {
		s := kafkatest.SecuredDedicated("the authority")
		s.Version, s.Release.Version = version, version
		states, err := kafka.States(s)
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range []string{"m2/server.properties", "m4/controller.properties"} {
			given, err := properties.Parse(kafkatest.File(t, states[path.Dir(file)], path.Base(file)).Content)
			if err != nil {
				t.Fatal(err)
			}
			for key := range given {
				if key == "super.users" || key == "allow.everyone.if.no.acl.found" { // defined by StandardAuthorizer, not by the broker
					continue
				}
				key = strings.NewReplacer(".scram-sha-512.", ".", ".scram-sha-256.", ".").Replace(key) // strip the SASL mechanism prefix
				if !configdef.Of(version).Defines(configdef.Broker, key) {
					t.Errorf("%s: Kafka %s does not know %s", file, version, key)
				}
			}
		}
	}
}

// The rule is a Java regular expression, but Go interprets it the same way.
func TestSecuredCluster_UserCertificateNeverMapsToBroker(t *testing.T) {
	given, err := properties.Parse(kafkatest.File(t, statesOf(t, kafkatest.Secured("x"))["m1"], "server.properties").Content)
	if err != nil {
		t.Fatal(err)
	}
	rule, _, _ := strings.Cut(strings.TrimPrefix(given["ssl.principal.mapping.rules"], "RULE:"), "/")
	for subject, want := range map[string]string{"CN=shop,OU=users": "shop", "CN=broker": "", "CN=broker,OU=users": "broker", "CN=CN\\=broker,OU=users": "", "CN=shop,OU=users,O=x": "", "CN=weir": ""} {
		got := ""
		if found := regexp.MustCompile(rule).FindStringSubmatch(subject); found != nil {
			got = found[1]
		}
		if got != want || strings.Contains(given["super.users"], "User:"+got+";") && got != "" {
			t.Errorf("%s is %q, want %q", subject, got, want)
		}
	}
}

func TestValidate_Security(t *testing.T) {
	for _, c := range []struct {
		name, path string
		change     func(*kafka.Spec)
	}{
		{"valid", "", func(*kafka.Spec) {}},
		{"without TLS", "security", func(s *kafka.Spec) { s.TLS = nil }},
		{"static quorum", `config["controller.quorum.voters"]`, func(s *kafka.Spec) {
			s.Config = map[string]string{kafka.VotersKey: "0@192.168.1.1:9093,1@192.168.1.2:9093,7@192.168.1.3:9093"}
		}},
		{"with ZooKeeper", "tls security", func(s *kafka.Spec) {
			s.Mode, s.Version, s.ZooKeeper = kafka.ZooKeeper, "3.9.2", []string{"192.168.1.1:2181"}
		}},
		{"conflict with the mTLS port", "security.port", func(s *kafka.Spec) { s.Security.Port = 9094 }},
		{"conflict with the controller port", "security.port", func(s *kafka.Spec) { s.Security.Port = 9097 }},
		{"access for everyone", "config", func(s *kafka.Spec) { s.Config = map[string]string{"allow.everyone.if.no.acl.found": "true"} }},
		{"other super users", "config", func(s *kafka.Spec) { s.Config = map[string]string{"super.users": "User:me"} }},
	} {
		s := kafkatest.Secured("the authority")
		c.change(&s)
		wantProblemAt(t, c.name, s, c.path)
	}
}

func statesOf(t *testing.T, s kafka.Spec) map[string]machine.State {
	t.Helper()
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	return states
}
