package kafka_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/certificate"
	"weir/provision/kafka/security/servedcert"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/testenv/golden"
)

// exposed returns a secured cluster with an identity provider, a load balancer for SASL and DNS names for mTLS.
func exposed() kafka.Spec {
	s := kafkatest.Secured("the CA")
	s.Security.OAuth = &kafka.OAuth{Issuer: "https://idp.example", JWKSURL: "https://idp.example/keys", Audience: "kafka"}
	s.ExternalListeners = []kafka.ExternalListener{
		{Name: "EXTERNAL", Port: 9192, Advertised: "LB.example.com:{19000+id}", Bootstrap: "kafka.example.com:9092"},
		{Name: "PARTNERS", Port: 9193, Advertised: "{machine}.example.com", Machines: map[string]string{"m2": "[2001:db8::2]:443"}, Authentication: []string{"mtls"}, Bind: "0.0.0.0"},
	}
	return s
}

func TestExternalListeners_Files(t *testing.T) {
	state := mustStates(t, exposed())["m3"]
	for _, name := range []string{"server.properties", "listeners.json", kafka.Unit} {
		golden.Compare(t, "external/"+name, kafkatest.File(t, state, name).Content)
	}
	if got, want := state.Services[0].Ports, []int{9091, 9094, 9096, 9192, 9193, 9097}; !slices.Equal(got, want) {
		t.Errorf("ports: got %v, want %v", got, want)
	}
	if got, want := state.Requires.Ports[kafka.Unit], []int{9192, 9193}; !slices.Equal(got, want) {
		t.Errorf("ports that must be free while the broker runs: got %v, want %v", got, want)
	}
	if !strings.Contains(state.Precheck.Script, "TokenValidator.java") {
		t.Error("the validator is not compiled before the broker stops")
	}
	if strings.Contains(state.Precheck.Script, "\tweir.TokenValidator\t") {
		t.Error("the check for missing classes looks for the validator in the release")
	}
}

func TestExternalListeners_CertificateNames(t *testing.T) {
	for name, want := range map[string][]string{
		"m1": {"kafka.example.com", "lb.example.com", "m1.example.com"}, "m2": {"2001:db8::2", "kafka.example.com", "lb.example.com"}, "m9": nil,
	} {
		if got := exposed().ExternalNames(name); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestExternalListeners_LeaveControllersUnchanged(t *testing.T) {
	before := kafkatest.SecuredDedicated("the CA")
	after := before
	after.Security, after.ExternalListeners = exposed().Security, exposed().ExternalListeners
	if !reflect.DeepEqual(mustStates(t, before)["m4"], mustStates(t, after)["m4"]) {
		t.Error("the machine of a dedicated controller changes")
	}
}

func TestExternalListeners_OnlyCustomOneCanBeAddedAndRemoved(t *testing.T) {
	without := kafkatest.Combined("4.4.0")
	with := without
	with.Listen([]kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: 9092}, {Name: kafka.ControllerListener, Protocol: kafka.Plaintext, Port: 9093}})
	with.ExternalListeners = []kafka.ExternalListener{{Name: "NAT", Port: 9192, Protocol: kafka.SSL, Advertised: "{machine}.example.com"}}
	if err := with.Moved(without); err != nil {
		t.Errorf("add: %v", err)
	}
	if err := without.Moved(with); err != nil {
		t.Errorf("remove: %v", err)
	}
}

func TestExternalListeners_ReadBack(t *testing.T) {
	plain, custom := kafkatest.Spec(), kafkatest.Combined("4.4.0")
	plain.ExternalListeners = []kafka.ExternalListener{{Name: "NAT", Port: 9192, Protocol: kafka.Plaintext, Advertised: "203.0.113.{10+id}"}}
	custom.Listen([]kafka.Listener{{Name: kafka.Plaintext, Protocol: kafka.Plaintext, Port: 9092}, {Name: kafka.ControllerListener, Protocol: kafka.Plaintext, Port: 9093}})
	custom.ExternalListeners = []kafka.ExternalListener{{Name: "NAT", Port: 9192, Protocol: kafka.SSL, Advertised: "{machine}.example.com"}}
	custom.Config = map[string]string{"listener.name.nat.ssl.keystore.location": "/etc/ssl/kafka.jks"}
	for name, s := range map[string]kafka.Spec{"secured": exposed(), "ZooKeeper": plain, "custom": custom} {
		texts := map[string]string{}
		for _, f := range mustStates(t, s)["m1"].Files {
			texts[f.Path] = f.Content
		}
		s = s.WithDefaults()
		read, err := kafka.Read(texts, s.Version, "")
		if err != nil || !reflect.DeepEqual(read.ExternalListeners, s.ExternalListeners) || !reflect.DeepEqual(read.Security, s.Security) ||
			!slices.Equal(read.Listened(), s.Listened()) || len(read.Config) != len(s.Config) {
			t.Errorf("%s: got %+v, %+v, %v and %v, %v", name, read.ExternalListeners, read.Security, read.Listened(), read.Config, err)
		}
	}
}

// Anonymous clients are super users until the last stage, so an external listener must never accept one.
func TestExternalListeners_AuthenticateInEveryStage(t *testing.T) {
	s := exposed()
	all := append(kafka.IntermediateStates(s), s.StatesWith(map[string]kafka.Login{"m1": {TLS: s.TLS}}), s.StatesWith(map[string]kafka.Login{"m1": {}}))
	for i, states := range all {
		lines, _ := properties.Parse(kafkatest.File(t, states["m1"], "server.properties").Content)
		for _, l := range listener.Read(lines) {
			if l.Name == "EXTERNAL" && l.Protocol != "SASL_SSL" || l.Name == "PARTNERS" && lines["listener.name.partners.ssl.client.auth"] != "required" {
				t.Errorf("state %d: %v accepts anonymous clients", i, l)
			}
		}
	}
}

func TestExternalListeners_Validation(t *testing.T) {
	ca, err := certificate.NewCA("idp", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	type spec = kafka.Spec
	type listener = kafka.ExternalListener
	unsecure := func(s *spec) { s.Security, s.ControllerPort, s.ExternalListeners = nil, 0, s.ExternalListeners[:1] }
	for want, change := range map[string]func(*spec, *listener){
		"[0].name: name CLIENTS is already used": func(_ *spec, x *listener) { x.Name = "CLIENTS" },
		"[0].name: invalid listener name":        func(_ *spec, x *listener) { x.Name = "external" },
		"[0].port: port 9096 is already used":    func(_ *spec, x *listener) { x.Port = 9096 },
		"[0].port: port 9093 is already used":    func(_ *spec, x *listener) { x.Port = 9093 },
		"[0].port: invalid port 0":               func(_ *spec, x *listener) { x.Port = 0 },
		"[0].advertised: is required":            func(_ *spec, x *listener) { x.Advertised = "" },
		"m2 would advertise lb.example.com:9192": func(_ *spec, x *listener) { x.Advertised = "lb.example.com" },
		"address of listener CLIENTS of m1":      func(_ *spec, x *listener) { x.Advertised = "192.168.1.{1+id}:9094" },
		"unknown placeholder":                    func(_ *spec, x *listener) { x.Advertised = "{name}.example.com" },
		`invalid address "lb:65536"`:             func(_ *spec, x *listener) { x.Advertised = "lb:{65535+id}" },
		`invalid address "m1,OPEN://x"`:          func(_ *spec, x *listener) { x.Advertised = "{machine},OPEN://x" },
		`invalid address "0.0.0.0:19000"`:        func(_ *spec, x *listener) { x.Advertised = "0.0.0.0:{19000+id}" },
		`machine "m9" does not run a broker`:     func(_ *spec, x *listener) { x.Machines = map[string]string{"m9": "a"} },
		"[0].bootstrap: invalid address":         func(_ *spec, x *listener) { x.Bootstrap = "https://lb" },
		"[0].bind: must be 0.0.0.0":              func(_ *spec, x *listener) { x.Bind = "10.0.0.1" },
		"[0].protocol: must be SASL_SSL":         func(_ *spec, x *listener) { x.Protocol = kafka.Plaintext },
		`invalid method "none"`:                  func(_ *spec, x *listener) { x.Authentication = []string{"none"} },
		"mtls cannot share a port":               func(_ *spec, x *listener) { x.Authentication = []string{"scram", "mtls"} },
		"oauth requires an identity provider":    func(s *spec, x *listener) { s.Security.OAuth, x.Authentication = nil, []string{"oauth"} },
		"is required without kafka.security":     func(s *spec, _ *listener) { unsecure(s) },
		"SASL_SSL requires authentication":       func(s *spec, x *listener) { unsecure(s); x.Protocol = "SASL_SSL" },
		"SSL requires certificates":              func(s *spec, x *listener) { unsecure(s); s.TLS, x.Protocol = nil, kafka.SSL },
		"partners.ssl.client.auth would change": func(s *spec, _ *listener) {
			s.Config = map[string]string{"listener.name.partners.ssl.client.auth": "none"}
		},
		"handler.class would change": func(s *spec, _ *listener) {
			s.Secrets = map[string]string{"listener.name.passwords.oauthbearer.sasl.server.callback.handler.class": "x"}
		},
		"oauth.audience: is required":               func(s *spec, _ *listener) { s.Security.OAuth.Audience = "" },
		"oauth.audience: must be a single value":    func(s *spec, _ *listener) { s.Security.OAuth.Audience = "kafka,mail" },
		"oauth.issuer: must be one word":            func(s *spec, _ *listener) { s.Security.OAuth.Issuer = "a\nsuper.users=x" },
		"oauth.jwksUrl: must be an HTTPS URL":       func(s *spec, _ *listener) { s.Security.OAuth.JWKSURL = "file:///etc/keys" },
		"oauth.caCertificate: must be the text":     func(s *spec, _ *listener) { s.Security.OAuth.CACertificate = "idp-ca.pem" },
		"oauth.caCertificate: contains a private k": func(s *spec, _ *listener) { s.Security.OAuth.CACertificate = ca.Key + ca.Certificate },
	} {
		s := exposed()
		change(&s, &s.ExternalListeners[0])
		if err := kafka.Validate(s).Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

// Brokers already run with this setting, so supporting its renewal must change none of the files that they watch.
func TestOwnKeyStore_IsReloadedInPlace(t *testing.T) {
	const key, file = "listener.name.external.ssl.keystore.location", "/etc/ssl/public.pem"
	s := exposed()
	before := mustStates(t, s)["m3"]
	s.Config = map[string]string{key: file}
	state := mustStates(t, s)["m3"]
	if !strings.Contains(kafkatest.File(t, state, "server.properties").Content, key+"="+file) || kafkatest.File(t, state, kafka.Unit).Content != kafkatest.File(t, before, kafka.Unit).Content {
		t.Error("the broker's location setting or unit changed")
	}
	for _, v := range state.Services {
		if v.Unit == kafka.Unit && (!slices.ContainsFunc(v.RestartChecks, func(c machine.RestartCheck) bool { _, is := c.(servedcert.Check); return is }) || !slices.Equal(v.Watches, before.Services[0].Watches)) {
			t.Errorf("the broker has the certificates %v, and watches %v", v.RestartChecks, v.Watches)
		}
	}
	golden.Compare(t, "external/certificates.sh", kafkatest.File(t, state, "kafka/certificates.sh").Content)
}

func TestRenewals_OmitOwnKeyStores(t *testing.T) {
	pair, err := certificate.NewCA("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	s := exposed()
	s.TLS.Certificates = map[string]string{"m3": pair.Key + pair.Certificate}
	s.Config = map[string]string{"listener.name.external.ssl.keystore.location": "/etc/ssl/public.pem"}
	if got := kafka.Renewals(s)[7].Settings; got["192.168.1.3:9192"] != "" || got["192.168.1.3:9193"] == "" {
		t.Errorf("got %v, want every listener but EXTERNAL", got)
	}
}
