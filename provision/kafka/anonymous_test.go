package kafka

import "testing"

func TestSpec_AdmitsAnonymous(t *testing.T) {
	type settings = map[string]string
	custom := func(brokers, controllers string, config settings) Spec {
		s := Spec{Version: "4.4.0", Mode: KRaft, Brokers: []Broker{{Machine: "a", Address: "10.0.0.1"}}}
		s.Config = config
		s.Listen([]Listener{
			{Name: "BROKERS", Protocol: brokers, Port: 9092},
			{Name: ControllerListener, Protocol: controllers, Port: 9093},
		})
		return s
	}
	required := settings{"ssl.client.auth": "required"}
	external := custom("SASL_SSL", "SASL_SSL", nil)
	external.ExternalListeners = []ExternalListener{{Name: "NAT", Protocol: SSL, Port: 9192, Advertised: "example.org"}}
	overridden := custom(SSL, SSL, required)
	overridden.Overrides = []Override{{Machines: []string{"a"}, Config: settings{"ssl.client.auth": "none"}}}
	dedicated := custom("SASL_SSL", SSL, nil)
	dedicated.Controllers = []Controller{{Machine: "a", ID: 3001, Address: "10.0.0.1"}}
	dedicated.ControllerConfig = required
	exempt := settings{"ssl.client.auth": "required", "listener.name.brokers.ssl.client.auth": "requested"}
	for name, c := range map[string]struct {
		spec Spec
		want bool
	}{
		"default":                     {Spec{}, true},
		"only TLS":                    {Spec{Mode: KRaft, TLS: &TLS{}}, true},
		"secured":                     {Spec{Mode: KRaft, TLS: &TLS{}, Security: &Security{}}, false},
		"SASL":                        {custom("SASL_PLAINTEXT", "SASL_SSL", nil), false},
		"plaintext controllers":       {custom("SASL_SSL", Plaintext, nil), true},
		"TLS without certificates":    {custom(SSL, SSL, nil), true},
		"mTLS":                        {custom(SSL, SSL, required), false},
		"one optional certificate":    {custom(SSL, SSL, exempt), true},
		"open external listener":      {external, true},
		"one broker without mTLS":     {overridden, true},
		"mTLS only in the controller": {dedicated, false},
	} {
		if got := c.spec.AdmitsAnonymous(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
