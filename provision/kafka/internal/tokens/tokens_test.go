package tokens_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/internal/tokens"
	"weir/provision/kafka/kafkatest"
	"weir/provision/machine"
	"weir/testenv/child"
)

// validator compiles the validator for a Kafka version, and returns the class path.
func validator(t *testing.T, version string, otherClaim bool) string {
	t.Helper()
	v := tokens.Validator{Home: kafkatest.Software(t, version), SourceDir: t.TempDir(), ClassDir: t.TempDir(), OtherAudienceClaim: otherClaim}
	files := v.Files()
	for _, f := range files {
		if err := os.WriteFile(f.Path, []byte(f.Content), f.Mode); err != nil {
			t.Fatal(err)
		}
	}
	compile := exec.Command("sh", files[1].Path, v.Home, files[0].Path, v.ClassDir)
	compile.Env = append(os.Environ(), "JDK_JAVA_OPTIONS=-javaagent:/missing.jar") // set in the unit of a monitored broker
	if out, err := compile.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return v.Home + "/libs/*:" + v.ClassDir
}

// start runs testdata/Authenticate.java, and returns a function that tells the name under which a token authenticates.
func start(t *testing.T, classPath string, o kafka.OAuth, dir string) (authenticate func(token string) string) {
	t.Helper()
	ca := filepath.Join(dir, "ca.pem")
	if err := os.WriteFile(ca, []byte(o.CACertificate), 0o600); err != nil {
		t.Fatal(err)
	}
	c := exec.CommandContext(t.Context(), "java", "-Xmx96m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", classPath, "testdata/Authenticate.java",
		"sasl.oauthbearer.expected.issuer="+o.Issuer, "sasl.oauthbearer.expected.audience="+o.Audience, "sasl.oauthbearer.jwks.endpoint.url="+o.JWKSURL,
		tokens.KeysFileSetting+"="+dir+"/keys.json", tokens.CAFileSetting+"="+ca, tokens.AudienceClaimSetting+"="+o.AudienceClaim)
	var stderr strings.Builder
	c.Stderr = &stderr
	in, _ := c.StdinPipe()   // fails only after Start
	out, _ := c.StdoutPipe() // likewise
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Wait() })
	lines := bufio.NewScanner(out)
	return func(token string) string {
		t.Helper()
		fmt.Fprintln(in, token)
		for lines.Scan() {
			if name, ok := strings.CutPrefix(lines.Text(), "result "); ok {
				return name
			}
		}
		t.Fatalf("the validator exited: %v\n%s", c.Wait(), &stderr)
		return ""
	}
}

func eventually(t *testing.T, what string, done func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(200 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out: %s", what)
		}
	}
}

func TestValidator_WithJVM(t *testing.T) {
	for _, version := range []string{kafka.DefaultVersion, kafka.Newest} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			classPath, dir := validator(t, version, false), t.TempDir()
			idp := kafkatest.NewIdentityProvider(t, "127.0.0.1", child.Port(t))
			authenticate := start(t, classPath, idp.OAuth, dir)
			accepts := func() bool { return authenticate(idp.Token(t, "shop", nil)) == "oauth:shop" }
			if accepts() {
				t.Fatal("a token was accepted without keys")
			}
			idp.Start(t)
			eventually(t, "the keys of a provider that started late", accepts)
			if got := authenticate(idp.Token(t, "CN=broker", nil)); got != "oauth:CN=broker" {
				t.Errorf("the subject of a super user: got %q", got)
			}
			wantRejected(t, idp, authenticate)

			old := idp.Token(t, "shop", nil)
			idp.Rotate(t)
			eventually(t, "a rotated key", accepts)
			if authenticate(old) != "rejected" {
				t.Error("a withdrawn key is still accepted")
			}

			idp.Stop()
			if authenticate = start(t, classPath, idp.OAuth, dir); !accepts() {
				t.Error("the saved keys are not used while the provider is down")
			}
		})
	}
}

func wantRejected(t *testing.T, idp *kafkatest.IdentityProvider, authenticate func(string) string) {
	t.Helper()
	parts := strings.Split(idp.Token(t, "shop", nil), ".")
	all := map[string]string{
		"not a JWT":       "abc",
		"unsigned":        "eyJhbGciOiJub25lIn0." + parts[1] + ".",
		"altered payload": parts[0] + "." + strings.Split(idp.Token(t, "admin", nil), ".")[1] + "." + parts[2],
	}
	for name, claims := range map[string]map[string]any{
		"other issuer": {"iss": "https://other.example"}, "no issuer": {"iss": nil}, "other audience": {"aud": "mail"}, "no audience": {"aud": nil},
		"expired": {"exp": time.Now().Add(-time.Hour).Unix()}, "no expiry": {"exp": nil}, "not yet valid": {"nbf": time.Now().Add(time.Hour).Unix()},
		"no subject": {"sub": nil}, "empty subject": {"sub": ""}, "line break": {"sub": "a\nb"},
	} {
		all[name] = idp.Token(t, "shop", claims)
	}
	for name, token := range all {
		if got := authenticate(token); got != "rejected" {
			t.Errorf("%s: authenticated as %q", name, got)
		}
	}
}

func TestValidator_AudienceClaim_WithJVM(t *testing.T) {
	classPath := validator(t, kafka.Newest, true)
	idp := kafkatest.NewIdentityProvider(t, "127.0.0.1", child.Port(t))
	idp.Start(t)
	for _, claim := range []string{"scope", "client_id"} {
		idp.OAuth.AudienceClaim = claim
		authenticate := start(t, classPath, idp.OAuth, t.TempDir())
		accepts := func(claims map[string]any) bool { return authenticate(idp.Token(t, "shop", claims)) == "oauth:shop" }
		eventually(t, "a token without aud", func() bool { return accepts(map[string]any{"aud": nil, claim: "kafka"}) })
		for _, c := range []struct {
			value any
			want  bool
		}{{"mail kafka", claim == "scope"}, {[]string{"mail", "kafka"}, true}, {[]string{"mail"}, false}, {"kafka/admin", false}, {"", false}, {7, false}, {nil, false}} {
			if got := accepts(map[string]any{claim: c.value}); got != c.want {
				t.Errorf("%s=%v: accepted is %t", claim, c.value, got)
			}
		}
		if accepts(map[string]any{claim: "kafka", "iss": "https://other.example"}) {
			t.Errorf("%s: another issuer was accepted", claim)
		}
	}
}

func TestFiles_ReleasedSourceIsUnchanged(t *testing.T) {
	const released = "b3bb908b2184ae8a361ce79604c275124e4dc8b46b1eb4edd49734c713212718"
	for _, other := range []bool{false, true} {
		if got := machine.Digest(tokens.Validator{OtherAudienceClaim: other}.Files()[0].Content); (got != released) != other {
			t.Errorf("other claim %t: got digest %s; only the variant may differ, because a new source restarts the brokers", other, got)
		}
	}
}
