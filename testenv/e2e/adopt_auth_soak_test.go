//go:build soak

package e2e

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/remote"
)

// authSettings add three SASL listeners to a single combined node. INSIDE and OAUTH use the JAAS file.
// The password of INLINE is UTF-8 in a file that Kafka reads as ISO 8859-1.
const authSettings = `log.dirs=/srv/kafka/logs
log.cleaner.dedupe.buffer.size=4194304
offsets.topic.num.partitions=1
listeners=INSIDE://:9092,CONTROLLER://:9093,OAUTH://:9096,INLINE://:9097
advertised.listeners=INSIDE://ADDRESS:9092,CONTROLLER://ADDRESS:9093,OAUTH://ADDRESS:9096,INLINE://ADDRESS:9097
listener.security.protocol.map=INSIDE:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,OAUTH:SASL_PLAINTEXT,INLINE:SASL_PLAINTEXT
inter.broker.listener.name=INSIDE
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.inline.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_raw="voilà";
listener.name.oauth.sasl.enabled.mechanisms=OAUTHBEARER
listener.name.oauth.sasl.oauthbearer.jwks.endpoint.url=` + jwksURL + `
listener.name.oauth.sasl.oauthbearer.expected.audience=kafka
listener.name.oauth.oauthbearer.sasl.server.callback.handler.class=org.apache.kafka.common.security.oauthbearer.`

const (
	// jwksURL has a query string, which jvmOptions cannot hold and the unit must escape.
	jwksURL        = "file:///etc/auth/jwks.json?app=a%20b&v=2"
	expectedIssuer = "listener.name.oauth.sasl.oauthbearer.expected.issuer"
)

const authJAAS = `KafkaServer {
  // the brokers' own login
  org.apache.kafka.common.security.plain.PlainLoginModule required
    username="admin" password="a \"b\\c;d"
    user_admin="a \"b\\c;d"
    user_umlaut="grün€ x"
    user_bare=plain-word_1
    user_escaped="tab\tand\101"
    user_filled="${example.phrase}";
  /* added later by another team */
  org.apache.kafka.common.security.plain.PlainLoginModule required
    user_bare="shadowed-example"
    user_late="late-example";
};
oauth.KafkaServer {
  org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;
};
`

// authBroker is a manually started broker with PLAIN users and an OAuth listener.
type authBroker struct {
	existingCluster
	project
	stack string
	key   *rsa.PrivateKey
}

func newAuthBroker(t *testing.T, number int, version, settings, options string) authBroker {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	lock, err := kafka.Release(version)
	if err != nil {
		t.Fatal(err)
	}
	jwks := fmt.Sprintf(`{"keys":[{"kty":"RSA","kid":"1","alg":"RS256","use":"sig","e":"AQAB","n":%q}]}`, base64.RawURLEncoding.EncodeToString(key.N.Bytes()))
	script := "mkdir /etc/auth\nprintf %s " + remote.Quote(jwks) + " >/etc/auth/jwks.json\nprintf %s " + remote.Quote(authJAAS) + " >/etc/auth/jaas.conf\n" +
		"chown kafka: /etc/auth/*\nchmod 0600 /etc/auth/*\n" + format + options + "\nby_hand kafka server\n"
	h := adoptCase{kraft: true, settings: authSettings + settings, script: script}.install(t, packRelease(t, lock), number)
	b := authBroker{h, newTestProject(t), fmt.Sprintf("%s-auth-%d", adoptStack, number), key}
	eventuallyWithin(t, 2*settleTimeout, "the broker accepts clients", func() bool {
		return errors.Join(b.authenticate(9092, "late", "late-example"), b.authenticate(9096, "", b.token(t, "kafka")), b.authenticate(9097, "raw", "voil\u00c3\u00a0")) == nil
	})
	b.wantUsers(t, "before adoption")
	return b
}

// token returns a signed JWT for an audience.
func (b authBroker) token(t *testing.T, audience string) string {
	t.Helper()
	encode, now := base64.RawURLEncoding.EncodeToString, time.Now().Unix()
	text := encode([]byte(`{"alg":"RS256","kid":"1"}`)) + "." + encode(fmt.Appendf(nil, `{"sub":"shop","iss":"idp","aud":%q,"iat":%d,"exp":%d}`, audience, now, now+600))
	digest := sha256.Sum256([]byte(text))
	signature, err := rsa.SignPKCS1v15(nil, b.key, crypto.SHA256, digest[:])
	if err != nil {
		t.Fatal(err)
	}
	return text + "." + encode(signature)
}

// authenticate connects with PLAIN or, without a user, with an OAuth token.
func (b authBroker) authenticate(port int, user, secret string) error {
	c := loadConfig()
	c.Net.SASL.Enable, c.Net.SASL.Version, c.Net.SASL.User, c.Net.SASL.Password = true, sarama.SASLHandshakeV1, user, secret
	if user == "" {
		c.Net.SASL.Mechanism, c.Net.SASL.TokenProvider = sarama.SASLTypeOAuth, fixedToken(secret)
	}
	conn := sarama.NewBroker(fmt.Sprintf("%s:%d", b.existingCluster.machines[0].Address, port))
	if err := conn.Open(c); err != nil {
		return err
	}
	defer conn.Close()
	_, err := conn.GetMetadata(sarama.NewMetadataRequest(c.Version, nil))
	return err
}

// wantUsers checks which credentials the broker accepts and which it rejects.
func (b authBroker) wantUsers(t *testing.T, when string) {
	t.Helper()
	valid := b.token(t, "kafka")
	for _, c := range []struct {
		port         int
		user, secret string
		accepted     bool
	}{
		{9092, "admin", `a "b\c;d`, true},
		{9092, "umlaut", "grün€ x", true},
		{9092, "bare", "plain-word_1", true},
		{9092, "bare", "shadowed-example", false},
		{9092, "escaped", "tab\tandA", true},
		{9092, "escaped", "tabtand101", false},
		{9092, "filled", "filled-example", true},
		{9092, "filled", "${example.phrase}", false},
		{9092, "late", "late-example", true},
		{9097, "raw", "voil\u00c3\u00a0", true},
		{9097, "raw", "voilà", false},
		{9097, "late", "late-example", false},
		{9096, "", valid, true},
		{9096, "", b.token(t, "other"), false},
		{9096, "", valid[:strings.LastIndex(valid, ".")] + ".AAAA", false},
	} {
		if err := b.authenticate(c.port, c.user, c.secret); c.accepted && err != nil || !c.accepted && !errors.Is(err, sarama.ErrSASLAuthenticationFailed) {
			t.Errorf("%s: port %d, user %q, secret %.20q: got %v, want accepted=%t", when, c.port, c.user, c.secret, err, c.accepted)
		}
	}
}

// wantRefusal runs a command that must fail without restarting the broker.
func (b authBroker) wantRefusal(t *testing.T, args []string, parts ...string) {
	t.Helper()
	const pid = "pgrep -f ' [k]afka[.]Kafka '"
	before := on(t, b.existingCluster.machines[0], pid)
	r, err := b.ops(t.Context(), args...)
	t.Logf("ops %s:\n%s", args[0], r.all())
	if after := on(t, b.existingCluster.machines[0], pid); err != nil || r.code == 0 || after != before {
		t.Errorf("ops %s: got error %v, exit code %d and PID %q, want a failure and PID %q", args[0], err, r.code, after, before)
	}
	wantAll(t, r.all(), parts...)
}

// adopt adopts the broker after two refusals, and checks its users and the stack's files.
func (b authBroker) adopt(t *testing.T) {
	t.Helper()
	m, flags := b.existingCluster.machines[0], b.flags(t)
	flags[1] = fmt.Sprintf("%s=root@%s", m.Name, m.Address)
	adopt := slices.Concat([]string{"adopt", b.stack, "--yes"}, flags)
	on(t, m, "touch -d '1 minute' /etc/auth/jaas.conf")
	b.wantRefusal(t, adopt, "/etc/auth/jaas.conf was modified after the server started")
	on(t, m, "touch -r /etc/auth/jwks.json /etc/auth/jaas.conf")
	b.wantRefusal(t, adopt, "chmod o+rX /etc/auth/jwks.json")
	on(t, m, "chmod o+rX /etc/auth/jwks.json")

	r := b.mustOps(t, 0, adopt...)
	wantAll(t, r.stdout, "-Dexample.phrase is omitted", "is healthy")
	b.wantUsers(t, "after adoption")
	secrets := []string{"filled-example", "late-example", "plain-word_1"}
	files := on(t, m, "find -L /etc/systemd/system/weir-* /etc/weir/kafka/server.properties -type f -exec cat {} +")
	wantNone(t, r.all()+files+on(t, m, "ps -C java -o args= -ww"), secrets...)
	wantNoFileWith(t, b.dir, secrets)
	wantAll(t, b.mustOps(t, 0, "up", "--stack", b.stack, "--no-verify").stdout, "no changes, checked in")
}

func TestSoakAdoptKeepsAuthentication(t *testing.T) {
	const jaas = "-Djava.security.auth.login.config=/etc/auth/jaas.conf -Dexample.phrase=filled-example"
	t.Run("Kafka 4", func(t *testing.T) {
		options := "export KAFKA_OPTS='" + jaas + " -D" + kafka.AllowedURLsProperty + "=" + jwksURL + "'"
		newAuthBroker(t, 63, kafka.Newest, "OAuthBearerValidatorCallbackHandler\n"+expectedIssuer+"=idp\n", options).adopt(t)
	})
	t.Run("Kafka 3 and upgrade", func(t *testing.T) {
		b := newAuthBroker(t, 64, kafka.DefaultVersion, "secured.OAuthBearerValidatorCallbackHandler\n", "export JAVA_TOOL_OPTIONS='"+jaas+"'")
		b.adopt(t)
		up := []string{"up", "--stack", b.stack, "--yes"}
		b.forStack(b.stack).editCluster(t, func(_, k map[string]any) { k["version"] = kafka.Newest })
		b.wantRefusal(t, up, "set "+expectedIssuer)
		b.forStack(b.stack).editCluster(t, func(_, k map[string]any) { k["config"].(map[string]any)[expectedIssuer] = "idp" })
		wantAll(t, b.mustOps(t, 0, up...).stdout, "is healthy")
		wantAll(t, on(t, b.existingCluster.machines[0], "readlink /opt/weir/kafka/current"), kafka.Newest)
		b.wantUsers(t, "after the upgrade")
	})
}
