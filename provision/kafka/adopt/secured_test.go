package adopt

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
)

// withPasswords returns a cluster with dedicated controllers, SCRAM over TLS for inter-broker traffic, and two
// client listeners.
func withPasswords() []Machine {
	machines := withControllers(dedicatedList)
	for i := range machines {
		m := &machines[i]
		m.Servers = slices.Clone(m.Servers)
		for n := range m.Servers {
			s := &m.Servers[n]
			store := "broker"
			if strings.Contains(s.Config, "process.roles=controller") {
				store = "controller"
			} else {
				s.Config = strings.Replace(s.Config, "listeners=PLAINTEXT://:9092", "listeners=INTERNAL://:9092,BROKER://:9091,OAUTH://:9096", 1)
				s.Config = strings.Replace(s.Config, fmt.Sprintf("advertised.listeners=PLAINTEXT://%s:9092", m.Address),
					fmt.Sprintf("advertised.listeners=INTERNAL://%[1]s:9092,BROKER://%[1]s:9091,OAUTH://%[1]s:9096", m.Address), 1)
				s.Ports = []int{9091, 9092, 9096}
			}
			s.Config = strings.ReplaceAll(s.Config, "listener.security.protocol.map=", "# ")
			s.Config += `listener.security.protocol.map=CONTROLLER:SASL_SSL,BROKER:SASL_SSL,INTERNAL:SASL_SSL,OAUTH:SASL_SSL
inter.broker.listener.name=BROKER
` + map[string]string{"broker": "ssl.client.auth=required\n"}[store] + `sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
sasl.mechanism.controller.protocol=PLAIN
sasl.enabled.mechanisms=SCRAM-SHA-512
ssl.keystore.location=/var/ssl/private/kafka_` + store + `.keystore.jks
ssl.keystore.password=keep this
ssl.endpoint.identification.algorithm=
listener.name.controller.sasl.enabled.mechanisms=PLAIN
listener.name.oauth.sasl.enabled.mechanisms=OAUTHBEARER
listener.name.oauth.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required ;
listener.name.oauth.sasl.oauthbearer.jwks.endpoint.url=https://idp.example/keys
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin
`
			s.Options = append(slices.Clone(s.Options), "-Djava.security.auth.login.config=/etc/kafka/jaas.conf")
			s.JAAS = `KafkaServer {
  org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="secret";
  org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="other" user_admin="other";
};`
		}
	}
	return machines
}

func TestEvaluate_SecuredCluster(t *testing.T) {
	f, problems := Evaluate(withPasswords())
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	k := f.Kafka
	want := []kafka.Listener{{Name: "BROKER", Protocol: "SASL_SSL", Port: 9091}, {Name: "INTERNAL", Protocol: "SASL_SSL", Port: 9092}, {Name: "OAUTH", Protocol: "SASL_SSL", Port: 9096}, {Name: "CONTROLLER", Protocol: "SASL_SSL", Port: 9093}}
	if got := k.Listened(); !slices.Equal(got, want) {
		t.Errorf("listeners: got %v, want %v", got, want)
	}
	if name, has := k.Config["ssl.endpoint.identification.algorithm"]; !has || name != "" || k.Config["num.recovery.threads.per.data.dir"] != "1" {
		t.Errorf("what Kafka has by default, or not, is lost: %v", k.Config)
	}
	if k.ControllerConfig["ssl.client.auth"] != "none" || k.ControllerConfig["ssl.keystore.location"] != "/var/ssl/private/kafka_controller.keystore.jks" || k.Config["ssl.keystore.location"] != "/var/ssl/private/kafka_broker.keystore.jks" {
		t.Errorf("key stores: got %q and %q", k.Config["ssl.keystore.location"], k.ControllerConfig["ssl.keystore.location"])
	}
	secrets := slices.Sorted(maps.Keys(k.Secrets))
	if want := []string{
		"listener.name.broker.scram-sha-512.sasl.jaas.config", "listener.name.controller.plain.sasl.jaas.config", "listener.name.internal.scram-sha-512.sasl.jaas.config", "listener.name.oauth.oauthbearer.sasl.jaas.config", "ssl.keystore.password",
	}; !slices.Equal(secrets, want) {
		t.Errorf("secrets: got %q, want %q", secrets, want)
	}
	if output := fmt.Sprint(f.BehaviorChanges, k.Config, k.ControllerConfig); strings.Contains(output, "keep this") || strings.Contains(output, "secret\"") {
		t.Errorf("a secret is shown: %s", output)
	}
	if k.Config["listener.name.oauth.sasl.oauthbearer.jwks.endpoint.url"] == "" || k.Config["super.users"] != "User:admin" || !slices.Equal(f.SuperUsers(), []string{"admin"}) {
		t.Errorf("settings that are lost: %v", k.Config)
	}
}

func TestEvaluate_ReportsUnsupportedSecuritySettings(t *testing.T) {
	for _, c := range []struct{ name, from, to, wantErr string }{
		{"Kerberos", "listener.name.oauth.sasl.enabled.mechanisms=OAUTHBEARER", "listener.name.oauth.sasl.enabled.mechanisms=GSSAPI", "uses Kerberos (GSSAPI)"},
		{"Confluent class", "super.users=User:admin", "principal.builder.class=io.confluent.kafka.security.authenticator.OAuthKafkaPrincipalBuilder", "which is not part of Apache Kafka"},
		{"config providers", "super.users=User:admin", "config.providers=file", "config providers (config.providers) are not supported"},
		{"inter-broker OAuth", "inter.broker.protocol=SCRAM-SHA-512", "inter.broker.protocol=OAUTHBEARER\nlistener.name.broker.oauthbearer.sasl.jaas.config=kafka.Module required;", "weir cannot authenticate with OAUTHBEARER"},
		{"different password on one machine", "ssl.keystore.password=keep this", "ssl.keystore.password=another", "kafka ssl.keystore.password: differs between db-1 and db-2"},
		{"different advertised port", "BROKER://192.168.1.1:9091", "BROKER://192.168.1.1:19091", "listener BROKER uses port 9091 but advertises port 19091"},
		{"client listener on another interface", "listeners=INTERNAL://:9092", "listeners=INTERNAL://10.0.0.1:9092", "listener INTERNAL binds to 10.0.0.1, unlike the inter-broker listener"},
	} {
		m := withPasswords()
		for i := range m {
			if i == 0 || !strings.Contains(c.name, "one machine") {
				for n := range m[i].Servers {
					m[i].Servers[n].Config = strings.Replace(m[i].Servers[n].Config, c.from, c.to, 1)
				}
			}
		}
		_, problems := Evaluate(m)
		err := problems.Err()
		if err == nil || !strings.Contains(err.Error(), c.wantErr) || strings.Contains(err.Error(), "keep this") {
			t.Errorf("%s: got %v, want a problem that says %q", c.name, err, c.wantErr)
		}
		if err != nil && strings.Contains(c.wantErr, "Kafka") && !strings.Contains(err.Error(), "server.properties, line ") {
			t.Errorf("%s: no line is named: %v", c.name, err)
		}
	}
}

func TestEvaluate_ExternalListeners(t *testing.T) {
	for _, c := range []struct {
		name       string
		advertised func(i int, machine string) string
		want       string
	}{
		{"DNS names", func(_ int, machine string) string { return machine + ".example.com:9092" }, "{machine}.example.com:9092"},
		{"load balancer", func(i int, _ string) string { return fmt.Sprint("lb.example.com:", 19000+i) }, "+id}"},
		{"NAT", func(i int, _ string) string { return fmt.Sprintf("203.0.113.%d:443", i+1) }, "db-1:203.0.113.1:443"},
	} {
		t.Run(c.name, func(t *testing.T) {
			machines := withPasswords()
			for i, m := range machines {
				for n, s := range m.Servers {
					m.Servers[n].Config = strings.Replace(s.Config, "INTERNAL://"+m.Address+":9092", "INTERNAL://"+c.advertised(i, m.Name), 1)
				}
			}
			f, problems := Evaluate(machines)
			if err := problems.Err(); err != nil {
				t.Fatal(err)
			}
			states, err := kafka.States(f.Kafka)
			if got := fmt.Sprint(f.Kafka.ExternalListeners); err != nil || len(f.Kafka.ExternalListeners) != 1 || !strings.Contains(got, c.want) {
				t.Fatalf("got %s, %v; want one listener with %q", got, err, c.want)
			}
			for i, b := range f.Kafka.Brokers {
				if want := "INTERNAL://" + c.advertised(i, b.Machine); !strings.Contains(states[b.Machine].Files[0].Content, want) {
					t.Errorf("%s no longer advertises %s", b.Machine, want)
				}
			}
		})
	}
}
