package kafka_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka"
)

const (
	jwksURL      = "https://idp.example/keys?app=a%20b&v=2"
	oauthPrefix  = "listener.name.oauth."
	jwksKey      = oauthPrefix + "sasl.oauthbearer.jwks.endpoint.url"
	handlerKey   = oauthPrefix + "oauthbearer.sasl.server.callback.handler.class"
	oldValidator = "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler"
	newValidator = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"
)

// withOAuth returns a cluster with an OAuth listener that is configured as for Kafka 3.3.
func withOAuth(version string) kafka.Spec {
	s := secured()
	s.Version = version
	s.Listeners = append(s.Listeners, kafka.Listener{Name: "OAUTH", Protocol: "SASL_SSL", Port: 9096})
	s.Config[oauthPrefix+"sasl.enabled.mechanisms"] = "OAUTHBEARER"
	s.Config[oauthPrefix+"oauthbearer.sasl.jaas.config"] = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"
	s.Config[oauthPrefix+"oauthbearer.sasl.oauthbearer.expected.issuer"] = "idp"
	s.Config["sasl.oauthbearer.expected.audience"] = "kafka"
	s.Config[handlerKey], s.Config[jwksKey] = oldValidator, jwksURL
	return s
}

// filesOf returns the contents of the first machine's files by path.
func filesOf(t *testing.T, s kafka.Spec) map[string]string {
	t.Helper()
	states, err := kafka.States(s)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, f := range states[s.Brokers[0].Machine].Files {
		files[f.Path] = f.Content
	}
	return files
}

func TestOAuth_Files(t *testing.T) {
	const option = "-D" + kafka.AllowedURLsProperty + "="
	for _, c := range []struct {
		name, version string
		change        func(*kafka.Spec)
		handler, urls string
	}{
		{"Kafka 3 is unchanged", "3.9.2", func(*kafka.Spec) {}, oldValidator, ""},
		{"Kafka 4", "4.4.0", func(*kafka.Spec) {}, newValidator, strings.ReplaceAll(jwksURL, "%", "%%")},
		{"explicit list is unchanged", "4.3.2", func(s *kafka.Spec) {
			s.Config[jwksKey], s.JVMOptions = "file:/keys", option+"file:/other,file:/keys"
		}, newValidator, "file:/other,file:/keys"},
		{"unused settings are unchanged", "4.4.0", func(s *kafka.Spec) { s.Listeners = s.Listeners[:len(s.Listeners)-1] }, oldValidator, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := withOAuth(c.version)
			c.change(&s)
			files := filesOf(t, s)
			if got := files[s.ConfigFile()]; !strings.Contains(got, handlerKey+"="+c.handler+"\n") {
				t.Errorf("want the handler %s in\n%s", c.handler, got)
			}
			_, got, _ := strings.Cut(files["/etc/systemd/system/"+kafka.Unit], option)
			if got, _, _ = strings.Cut(got, "\"\n"); got != c.urls {
				t.Errorf("allowed URLs: got %q, want %q", got, c.urls)
			}
			if read, err := kafka.Read(files, c.version, s.Brokers[0].Address); err != nil || read.JVMOptions != s.JVMOptions {
				t.Errorf("recovered jvmOptions: got %q, %v; want %q", read.JVMOptions, err, s.JVMOptions)
			}
		})
	}
}

func TestOAuth_Validate(t *testing.T) {
	noAudience := func(s *kafka.Spec) { delete(s.Config, "sasl.oauthbearer.expected.audience") }
	for _, c := range []struct {
		name, version string
		change        func(*kafka.Spec)
		want          string
	}{
		{"no audience on 4.3", "4.3.2", noAudience, "<nil>"},
		{"no audience on 4.4", "4.4.0", noAudience, "set listener.name.oauth.sasl.oauthbearer.expected.audience"},
		{"opt-out", "4.4.0", func(s *kafka.Spec) { noAudience(s); s.Config["sasl.oauthbearer.allow.unverified.audience"] = "true" }, "<nil>"},
		{"incomplete list", "4.4.0", func(s *kafka.Spec) { s.JVMOptions = "-D" + kafka.AllowedURLsProperty + "=file:/other" }, "is missing an OAuth URL of listener OAUTH"},
		{"undecrypted secrets", "4.4.0", func(s *kafka.Spec) {
			s.JVMOptions = "-D" + kafka.AllowedURLsProperty + "=file:/keys"
			s.Secrets[jwksKey], s.Secrets["sasl.oauthbearer.expected.audience"] = "[secret]", ""
		}, "<nil>"},
		{"comma", "4.4.0", func(s *kafka.Spec) { s.Config[jwksKey] = "https://idp.example/a,b" }, "cannot be listed"},
		{"secret URL", "4.4.0", func(s *kafka.Spec) { delete(s.Config, jwksKey); s.Secrets[jwksKey] = "https://a:hunter2@idp.example" }, "is a secret"},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := withOAuth(c.version)
			c.change(&s)
			if got := fmt.Sprint(kafka.Validate(s).Err()); !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") {
				t.Errorf("got %s, want %q", got, c.want)
			}
		})
	}
}
