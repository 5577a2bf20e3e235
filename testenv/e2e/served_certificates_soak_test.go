//go:build soak

package e2e

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"testing"
	"time"

	"weir/provision/kafka/client/login"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/provision/remote"
	"weir/testenv"
)

// ownCertificates is a broker with certificates from a CA that weir does not know.
type ownCertificates struct {
	project
	stack   string
	machine testenv.Machine
	ca      certificate.Pair
}

func newOwnCertificates(t *testing.T, name, kafka string, number int) ownCertificates {
	t.Helper()
	ca, err := certificate.NewCA("public", time.Now().AddDate(-1, 0, 0))
	if err != nil {
		t.Fatal(err)
	}
	s, p := newOwnCAStack(t, adoptStack+name, kafka, number)
	return ownCertificates{p, adoptStack + name, s.machines[0], ca}
}

func (o ownCertificates) want(t *testing.T, code int, args ...string) string {
	t.Helper()
	return o.loggedOps(t, code, append(args, "--stack", o.stack)...)
}

// renew deploys a certificate with the given days left of 90: as public.pem, and as two files that only root can read.
func (o ownCertificates) renew(t *testing.T, subject string, days int) {
	t.Helper()
	ca, err := tls.X509KeyPair([]byte(o.ca.Certificate), []byte(o.ca.Key))
	if err != nil {
		t.Fatal(err)
	}
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // fails only without randomness
	private, _ := x509.MarshalPKCS8PrivateKey(key)            // fails only for an unknown type
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{
		Subject: pkix.Name{CommonName: subject}, IPAddresses: []net.IP{net.ParseIP(o.machine.Address)},
		NotBefore: time.Now().AddDate(0, 0, days-90), NotAfter: time.Now().Add(time.Duration(days*24+1) * time.Hour),
	}, ca.Leaf, key.Public(), ca.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	text := func(kind string, der []byte) string {
		return remote.Quote(string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})))
	}
	on(t, o.machine, fmt.Sprintf(`cd /etc/ssl; printf %%s %s >company.pem
(umask 077; printf %%s %s >privkey.pem; printf %%s %s | cat - company.pem >fullchain.pem)
cat privkey.pem fullchain.pem >public.pem`, remote.Quote(o.ca.Certificate), text("PRIVATE KEY", private), text("CERTIFICATE", der)))
}

// reload runs the script that the machine runs every five minutes, and returns its output.
func (o ownCertificates) reload(t *testing.T) string {
	t.Helper()
	out := on(t, o.machine, "/etc/weir/kafka/certificates.sh 2>&1 || echo failed")
	t.Log(out)
	return out
}

// wantServed waits until the ports serve the certificate with the given days left.
func (o ownCertificates) wantServed(t *testing.T, days int, ports ...string) {
	t.Helper()
	for _, port := range ports {
		eventuallyWithin(t, 30*time.Second, fmt.Sprintf("port %s serves the certificate with %d days left", port, days), func() bool {
			c, err := login.PeerCertificate(t.Context(), new(net.Dialer), net.JoinHostPort(o.machine.Address, port))
			return err == nil && int(time.Until(c.NotAfter).Hours())/24 == days
		})
	}
}

const newSubject = "Kafka does not reload a new subject"

// The identity provider requires an audience parameter like Auth0, and omits the aud claim like Amazon Cognito.
func TestServedCertificates_OwnKeyStoreAndOAuth_Soak(t *testing.T) {
	provider := kafkatest.NewIdentityProvider(t, bareAddress(t, 1), 21200)
	provider.Client = &kafkatest.OAuthClient{ID: "etl", Secret: "s3cret-of-the-test", Subject: "etl", Lifetime: time.Hour, Audience: "kafka/use", Claims: map[string]any{"aud": nil, "scope": "mail kafka/use"}}
	const number = 74
	o := newOwnCertificates(t, "-public", fmt.Sprintf(`      tls: {}
      security:
        oauth: {issuer: %q, jwksUrl: %q, tokenUrl: %q, caCertificate: %q, audience: kafka/use, audienceClaim: scope, requestAudience: true}
      externalListeners:
        - {name: EXTERNAL, port: 9192, advertised: %[5]s, authentication: [oauth]}
        - {name: CERTBOT, port: 9193, advertised: %[5]s}
      config:
        listener.name.external.ssl.keystore.location: /etc/ssl/public.pem
        listener.name.certbot.ssl.keystore.location: /etc/ssl/privkey.pem,/etc/ssl/fullchain.pem
        log.cleaner.dedupe.buffer.size: 4194304
        offsets.topic.num.partitions: 1
    users:
      etl: {authentication: oauth, read: [orders], write: [orders]}
`, provider.OAuth.Issuer, provider.OAuth.JWKSURL, provider.TokenURL(), provider.OAuth.CACertificate, bareAddress(t, firstBare+number-1)), number)
	provider.Start(t)
	o.renew(t, "old", 2)
	o.want(t, 0, "up", "--yes", "--no-verify")
	pid := on(t, o.machine, brokerPID)

	t.Run("expiry", func(t *testing.T) {
		const expiry = "the certificate of listener EXTERNAL expires in 2 days"
		wantAll(t, o.want(t, 1, "roll", "--if-required", "--yes"), expiry)
		wantAll(t, o.want(t, 10, "verify", "--only", "listeners"), expiry, "renew the key store /etc/ssl/public.pem")
		up := o.want(t, 10, "up", "--yes")
		wantAll(t, up, expiry)
		wantNone(t, up, "retrying checks: listeners\n")
	})
	t.Run("clients", func(t *testing.T) {
		dir := t.TempDir()
		t.Setenv("WEIR_OAUTH_CLIENT_SECRET", provider.Client.Secret)
		o.want(t, 0, "user", "credentials", "etl", "--client-id", "etl", "--listener", "EXTERNAL", "--dir", dir)
		// bin/python is built for the Python of the machine image, which can differ from the host's.
		runOnHost(t, `python3 -m pip install --quiet --no-compile --target "$1/python" confluent-kafka==2.16.2`, dir)
		runOnHost(t, `PYTHONPATH=$1/python python3 -B "$1/example.py"`, dir)
		runOnHost(t, `java `+quickJVM+` -cp "$2/libs/*" "$1/Example.java"`, dir, kafkatest.Software(t, "4.4.0"))
	})
	t.Run("reload", func(t *testing.T) {
		on(t, o.machine, "cd /etc/ssl; openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 | cat - fullchain.pem >public.pem")
		wantAll(t, o.reload(t), "rejected: key store /etc/ssl/public.pem", "failed")
		o.renew(t, "old", 80)
		wantNone(t, o.reload(t), "failed")
		o.wantServed(t, 80, "9192", "9193")
		o.want(t, 0, "roll", "--if-required", "--yes")
		if on(t, o.machine, brokerPID) != pid {
			t.Error("the broker was restarted")
		}
	})
	t.Run("new subject", func(t *testing.T) {
		o.renew(t, "new", 85)
		o.reload(t)
		wantAll(t, o.want(t, 10, "verify", "--only", "listeners"), newSubject, "ops repair --stack "+o.stack+" --certificates")
		wantAll(t, o.want(t, 0, "repair", "--certificates", "--yes", "--no-verify"), newSubject)
		o.wantServed(t, 85, "9192", "9193")
		o.want(t, 0, "verify", "--only", "listeners,access")
		wantAll(t, o.want(t, 0, "up", "--yes", "--no-verify"), "no changes")
	})
}

func TestServedCertificates_OwnKeyStoreWithNewSubject_Soak(t *testing.T) {
	o := newOwnCertificates(t, "-subject", `      listeners: [{name: BROKERS, port: 9092, protocol: SSL}, {name: CONTROLLER, port: 9093, protocol: SSL}]
      config: {ssl.keystore.location: /etc/ssl/public.pem, ssl.truststore.location: /etc/ssl/company.pem, log.cleaner.dedupe.buffer.size: 4194304}
`, 75)
	o.renew(t, "old", 80)
	o.want(t, 0, "up", "--yes", "--no-verify")
	o.renew(t, "new", 85)
	o.reload(t)
	wantAll(t, o.want(t, 10, "verify", "--only", "listeners"), newSubject, "listener BROKERS", "listener CONTROLLER")
	o.want(t, 0, "roll", "--if-required", "--yes")
	o.wantServed(t, 85, "9092", "9093")
	o.want(t, 0, "verify", "--only", "listeners")
}

func TestServedCertificates_OwnKeyStoreWithoutAuthentication_Soak(t *testing.T) {
	o := newOwnCertificates(t, "-clients", `      tls: {}
      config: {listener.name.clients.ssl.keystore.location: /etc/ssl/public.pem, log.cleaner.dedupe.buffer.size: 4194304}
`, 76)
	o.renew(t, "old", 2)
	o.want(t, 0, "up", "--yes", "--no-verify")
	pid := on(t, o.machine, brokerPID)

	// Earlier versions of weir installed no renewal service for this setting.
	on(t, o.machine, "systemctl disable --now weir-kafka-certificates; rm /etc/systemd/system/weir-kafka-certificates.service /etc/weir/kafka/certificates.sh; systemctl daemon-reload")
	o.want(t, 0, "up", "--yes", "--no-verify")
	o.renew(t, "old", 80)
	wantNone(t, o.reload(t), "failed")
	o.wantServed(t, 80, "9094")
	o.want(t, 0, "verify", "--only", "listeners")
	if on(t, o.machine, brokerPID) != pid {
		t.Error("the broker was restarted")
	}
}
