//go:build soak

package e2e

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestAdopt_MutualTLS_Soak(t *testing.T) {
	s := newConfluentCluster(t, "", "PEM", 54, 55, 56)
	s.wantAdopted(t, s.postAdoptionChecks(t), "--users")
}

func TestAdopt_SASLPlain_Soak(t *testing.T) {
	s := newConfluentCluster(t, "PLAIN", "JKS", 57, 58, 59)
	s.wantAdopted(t, s.postAdoptionChecks(t))
}

// postAdoptionChecks returns a function that tests the features added to an adopted cluster: monitoring and a
// job, both of which authenticate the same way as the brokers, and users declared in the stack file.
func (s *confluentCluster) postAdoptionChecks(t *testing.T) func(p project, stack string) {
	return func(p project, stack string) {
		t.Helper()
		p.forStack(stack).editCluster(t, func(c, _ map[string]any) {
			c["monitoring"] = map[string]any{}
			c["topics"] = []any{map[string]any{"name": "behavior", "partitions": 3}}
			c["jobs"] = []any{map[string]any{"name": "producer", "kind": "producer", "machine": s.machines[0].Name, "topic": "behavior"}}
			users, _ := c["users"].(map[string]any)
			if users == nil {
				users = map[string]any{}
			}
			users["late"] = map[string]any{"read": []any{"behavior"}, "quotas": map[string]any{"consumer_byte_rate": 1048576}}
			c["users"] = users
		})
		wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--yes").stdout, "is healthy")
		wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--no-verify").stdout, "no changes, checked in")
		eventually(t, "metrics of the brokers and their certificates", func() bool {
			output := on(t, s.machines[0], curl(s.machines[0].Address+":9393"))
			return strings.Contains(output, `weir_broker_up{instance="`+s.machines[1].Name+`"} 1`) && strings.Contains(output, "weir_certificate_end_timestamp_seconds{")
		})
		wantAll(t, p.mustOps(t, 0, "user", "list", "--stack", stack).stdout, "late")
		for _, declared := range []bool{true, false} { // the user's existing ACLs must survive, so the client keeps producing
			p.forStack(stack).editCluster(t, func(c, _ map[string]any) {
				users := c["users"].(map[string]any)
				delete(users, "shop")
				if declared {
					users["shop"] = map[string]any{"write": []any{"meanwhile"}}
				}
			})
			want := "1 removed"
			if declared {
				want = ": 1 c" // matches "created", or "changed" if adoption already declared the users
			}
			wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--yes", "--no-verify").stdout, want)
		}
		p.mustOps(t, 0, "config", "set", "broker", "2", "num.io.threads=9", "--stack", stack, "--yes")
		wantAll(t, p.mustOps(t, 10, "drift", "--stack", stack).stdout, "setting num.io.threads: 9")
		p.mustOps(t, 0, "config", "set", "broker", "2", "--unset", "num.io.threads", "--stack", stack, "--yes")
		other := newTestProject(t)
		p.mustOps(t, 0, "status", "--stack", stack)
		other.mustOps(t, 0, append([]string{"stack", "recover", stack}, s.flags(t)...)...)
		wantNone(t, other.mustOps(t, 0, "preview", "--stack", stack).stdout, "restart service", "change file")
		if r := p.mustOps(t, 0, "console", "consumer", "behavior", "--stack", stack, "--from-beginning", "--count", "3"); strings.Count(r.stdout, "\n") != 3 {
			t.Errorf("got %q, want three records", r.stdout)
		}
	}
}

// newOwnCAStack writes the stack file for a new cluster whose certificates are signed by an external CA.
func newOwnCAStack(t *testing.T, stack, kafka string, numbers ...int) (*confluentCluster, project) {
	t.Helper()
	s, p := &confluentCluster{store: "PEM"}, newTestProject(t)
	s.caCert, s.key = s.issue(t, "Example Root", "", time.Now().Add(365*24*time.Hour))
	var machines strings.Builder
	for _, n := range numbers {
		m := tempMachine(t, n)
		s.machines = append(s.machines, m)
		fmt.Fprintf(&machines, "      - {name: %s, address: %s, hostKey: %s}\n", m.Name, m.Address, m.HostKey)
	}
	if err := p.write(stack, `config:
  weir:cluster:
    machines:
`+machines.String()+`    ssh: {user: root, privateKeyFile: `+s.machines[0].PrivateKeyFile+`}
    topics: [{name: orders, partitions: 3}]
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 320m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:SharedArchiveFile=/var/cache/weir/kafka-4.4.0.jsa"
`+kafka); err != nil {
		t.Fatal(err)
	}
	return s, p
}

// Each machine detects renewed certificate files on its own, even if only root can read them, as with certbot.
func TestCertificateFiles_ReloadedAfterRenewal_Soak(t *testing.T) {
	const stack = adoptStack + "-files"
	s, p := newOwnCAStack(t, stack, `      listeners: [{name: BROKERS, port: 9092, protocol: SASL_SSL}, {name: CONTROLLER, port: 9093, protocol: SSL}]
      secrets: [listener.name.brokers.scram-sha-512.sasl.jaas.config]
      config:
        sasl.enabled.mechanisms: SCRAM-SHA-512
        sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512
        ssl.keystore.location: /etc/letsencrypt/live/kafka/privkey.pem,/etc/letsencrypt/live/kafka/fullchain.pem
        ssl.truststore.location: /etc/ssl/company.pem
        ssl.client.auth: required
        log.cleaner.dedupe.buffer.size: 4194304
        offsets.topic.num.partitions: 3
`, 60, 61, 62)
	set := p.command(t.Context(), "secret", "set", "kafka.listener.name.brokers.scram-sha-512.sasl.jaas.config", "--stack", stack)
	set.Stdin = strings.NewReader(`org.apache.kafka.common.security.scram.ScramLoginModule required username="broker" password="p\"w, 1";`)
	if output, err := set.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	wantAll(t, p.mustOps(t, 1, "up", "--stack", stack, "--yes").all(), "/etc/ssl/company.pem is missing or empty")
	issue := func(end time.Time) {
		for _, m := range s.machines {
			c, key := s.issue(t, m.Name, m.Address, end)
			own, trust := s.stores(t, c, key)
			at := bytes.Index(own, []byte("-----BEGIN CERTIFICATE"))
			text := "umask 077; mkdir -p /etc/letsencrypt/live/kafka\n"
			for file, content := range map[string][]byte{"/etc/letsencrypt/live/kafka/privkey.pem": own[:at], "/etc/letsencrypt/live/kafka/fullchain.pem": own[at:], "/etc/ssl/company.pem": trust} {
				text += fmt.Sprintf("echo %s | base64 -d >%s\n", base64.StdEncoding.EncodeToString(content), file)
			}
			on(t, m, text)
		}
	}
	issue(time.Now().Add(10 * 24 * time.Hour))
	wantAll(t, p.mustOps(t, 10, "up", "--stack", stack, "--yes").stdout, "the certificate of listener BROKERS expires in 9 days")
	const brokers = "pgrep -f ' [k]afka[.]Kafka '"
	pids := on(t, s.machines[0], brokers)
	end := time.Now().Add(90 * 24 * time.Hour)
	issue(end)
	eventuallyWithin(t, 7*time.Minute, "the servers show certificates that were renewed", func() bool {
		for _, m := range s.machines {
			if all := certExpiries(t, m); all["9092"] != end.UTC().Format(time.DateOnly) || all["9093"] != all["9092"] {
				return false
			}
			if on(t, m, "pgrep -f '[C]onfigCommand' || true") != "" { // the broker's certificate reload is still in progress
				return false
			}
		}
		return true
	})
	if after := on(t, s.machines[0], brokers); after != pids {
		t.Errorf("got broker PID %s, want %s", after, pids)
	}
	// Only a restart replaces the certificate of the Raft client.
	verdict := p.mustOps(t, 10, "verify", "--stack", stack).stdout
	wantAll(t, verdict, "Raft client loaded at startup", " 1 failed")
	wantNone(t, verdict, "the certificate of listener")
	p.mustOps(t, 0, "up", "--stack", stack, "--yes", "--no-verify")
	p.mustOps(t, 0, "verify", "--stack", stack)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--no-verify").stdout, "no changes, checked in")
}

// A secured cluster switches from weir's CA to an external CA in two steps: it first trusts the new CA, then
// uses it.
func TestSecuredCluster_SwitchesToExternalCA_Soak(t *testing.T) {
	const stack = adoptStack + "-authority"
	s, p := newOwnCAStack(t, stack, `      tls: {}
      security: {}
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 3}
    users:
      shop: {acls: [{allow: [All], topics: ["*"]}]}
`, 60, 61, 62)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--yes").stdout, "is healthy")
	der, err := x509.MarshalPKCS8PrivateKey(s.key)
	if err != nil {
		t.Fatal(err)
	}
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.caCert.Raw}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})...)
	if err := os.WriteFile(filepath.Join(p.dir, "company.pem"), text, 0o600); err != nil {
		t.Fatal(err)
	}
	p.forStack(stack).editCluster(t, func(_, k map[string]any) { k["tls"] = map[string]any{"authority": "company.pem"} })
	issuer := func() string {
		return on(t, s.machines[1], "echo | openssl s_client -connect "+s.machines[0].Address+":9096 2>/dev/null | openssl x509 -noout -issuer")
	}
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--yes").all(), "step 1 of 3", "is healthy")
	wantAll(t, issuer(), "weir authority")
	p.mustOps(t, 0, "certificate", "--reissue", "--stack", stack, "--yes")
	wantAll(t, issuer(), "Example Root")
	p.mustOps(t, 0, "certificate", "--drop-old-ca", "--stack", stack, "--yes")
	p.mustOps(t, 0, "verify", "--stack", stack)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--no-verify").stdout, "no changes, checked in")
	wantNoFileWith(t, p.dir+"/.weir", []string{string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})[30:80])})
}
