package adopt

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/machine/process"
)

const (
	plainModule  = "org.apache.kafka.common.security.plain.PlainLoginModule"
	oauthHandler = "listener.name.oauth.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler\n" +
		"sasl.oauthbearer.expected.issuer=idp\nsasl.oauthbearer.expected.audience=kafka\n"
	jwksSetting = "listener.name.oauth.sasl.oauthbearer.jwks.endpoint.url="
)

// changed applies a change to every server.
func changed(machines []Machine, change func(*process.Java)) []Machine {
	for _, m := range machines {
		for i := range m.Servers {
			change(&m.Servers[i])
		}
	}
	return machines
}

func withOptions(options ...string) func(*process.Java) {
	return func(s *process.Java) { s.Options = append(s.Options, options...) }
}

// unencrypted returns everything that adopt prints or writes to the stack file in plain text.
func unencrypted(f Found) string {
	return fmt.Sprint(f.BehaviorChanges, f.Kafka.JVMOptions, f.Kafka.Config, f.Kafka.ControllerConfig, f.ZooKeeper.JVMOptions, f.ZooKeeper.Config)
}

func TestJudge_KeepsUsersAndHidesSecrets(t *testing.T) {
	f, problems := Evaluate(changed(withPasswords(), func(s *process.Java) {
		s.JAAS = strings.Replace(strings.ReplaceAll(s.JAAS, `"other"`, `"secret"`), "};", plainModule+` required user_late="late" user_filled="${kafka.phrase}"; };`, 1)
		s.Options = append(s.Options, "-Dkafka.phrase=hunter2", "-Dexample.unused=hunter2", "-javaagent:/opt/a.jar=password=hunter2", "-Duser.timezone=UTC")
		s.Config += "plugin.url=https://user:hunter2@example.org/\nplugin.basic.auth.user.info=user:hunter2\n"
	}))
	if err := problems.Err(); err != nil {
		t.Fatal(err)
	}
	want := plainModule + ` required username="admin" password="secret" user_admin="secret" user_filled="hunter2" user_late="late";`
	if got := f.Kafka.Secrets["listener.name.controller.plain.sasl.jaas.config"]; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	if text := unencrypted(f); strings.Contains(text, "hunter2") || f.Kafka.JVMOptions != "-Duser.timezone=UTC" || f.Kafka.Secrets["plugin.url"] == "" {
		t.Errorf("a secret is unencrypted or lost: %s", text)
	}
}

func TestJudge_SecretsWithZooKeeper(t *testing.T) {
	machines := article()
	for _, m := range machines {
		m.Servers[1].Config += "\npassword.encoder.secret=hunter2\n"
	}
	f, problems := Evaluate(machines)
	if err := problems.Err(); err != nil || f.Kafka.Secrets["password.encoder.secret"] != "hunter2" || strings.Contains(unencrypted(f), "hunter2") {
		t.Errorf("got %v and %s, want an encrypted broker setting", err, unencrypted(f))
	}
	for i, m := range machines {
		m.Servers[0].Config += fmt.Sprintf("\nDigestAuthenticationProvider.superDigest=super:hunter2%d\n", i)
	}
	_, problems = Evaluate(machines)
	if got := fmt.Sprint(problems.Err()); !strings.Contains(got, "zookeeper.config is not encrypted") || strings.Contains(got, "hunter2") {
		t.Errorf("got %s, want a refusal without the secret", got)
	}
}

func TestJudge_RefusesUncertainAuthentication(t *testing.T) {
	jwks := func(url string) func(*process.Java) {
		return func(s *process.Java) { s.Config += oauthHandler + jwksSetting + url + "\n" }
	}
	for _, c := range []struct {
		name   string
		change func(*process.Java)
		want   string
	}{
		{"unknown property", func(s *process.Java) { s.JAAS = strings.Replace(s.JAAS, `"other"`, `"hunter2${user.name}"`, 1) }, `system property "user.name"`},
		{"syntax error", func(s *process.Java) { s.JAAS += "\nhunter2 hunter2" }, "line 5: expected '{'"},
		{"missing file", func(s *process.Java) { s.JAAS = "" }, `"/etc/kafka/jaas.conf" is missing`},
		{"modified file", func(s *process.Java) { s.JAASModified = true }, "was modified after the server started"},
		{"truncated file", func(s *process.Java) { s.Truncated = true }, "larger than 64 KiB"},
		{"java.security", func(s *process.Java) { s.JAASOverride = "login.config.url.1" }, "login.config.url.1 in java.security"},
		{"argument file", withOptions("@/etc/kafka/options"), "@/etc/kafka/options may set system properties"},
		{"secret property", withOptions("-Dhttp.proxyPassword=hunter2"), "secret in -Dhttp.proxyPassword"},
		{"password in a property's URL", withOptions("-Dkafka.url=https://a:hunter2@example.org"), "secret in -Dkafka.url"},
		{"JWKS in a home directory", jwks("file:///home/kafka/jwks.json"), "not visible to systemd services"},
		{"private JWKS", jwks("file:/etc/private.json"), "chmod o+rX /etc/private.json"},
		{"missing JWKS", jwks("file:/etc/missing.json"), "does not exist"},
	} {
		t.Run(c.name, func(t *testing.T) {
			machines := changed(withPasswords(), c.change)
			for _, m := range machines {
				m.Data["/etc/private.json"] = Data{Kind: "regular file", Private: true}
			}
			_, problems := Evaluate(machines)
			if got := fmt.Sprint(problems.Err()); !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
				t.Errorf("got %s\nwant %q and no secret", got, c.want)
			}
		})
	}
}
