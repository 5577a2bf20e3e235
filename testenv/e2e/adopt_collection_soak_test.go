//go:build soak

package e2e

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/IBM/sarama"
	"github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/testenv"
)

// confluentCluster is a secured three-machine cluster laid out the way Confluent's Ansible collection does it.
// Each machine runs a controller and a broker under separate systemd units, with properties files, keystores
// and passwords at the collection's paths.
type confluentCluster struct {
	existingCluster
	// mechanism is the SASL mechanism for brokers and clients, or "" for mTLS. store is the keystore format.
	mechanism, store string
	caCert           *x509.Certificate
	key              *ecdsa.PrivateKey
}

const (
	// certValidity matches the validity period of certbot's certificates.
	certValidity = 90 * 24 * time.Hour

	storePassword = "confluentkeystorestorepass"
	adminPassword = "admin-secret"
	shopPassword  = "shop-secret"
)

// issue creates a certificate signed by the cluster's CA. If there is no CA yet, it creates a self-signed CA
// certificate.
func (s *confluentCluster) issue(t *testing.T, name, address string, end time.Time) (*x509.Certificate, *ecdsa.PrivateKey) {
	t.Helper()
	serial, _ := rand.Int(rand.Reader, big.NewInt(1<<62))
	begin := time.Now().Add(-time.Hour)
	if whole := end.Add(-certValidity); whole.Before(begin) {
		begin = whole
	}
	c := &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{Organization: []string{"Example"}, CommonName: name}, NotBefore: begin, NotAfter: end,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	if address != "" {
		c.IPAddresses = []net.IP{net.ParseIP(address)}
	}
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	parent, by := s.caCert, s.key
	if parent == nil {
		c.IsCA, c.BasicConstraintsValid, c.KeyUsage, c.ExtKeyUsage = true, true, x509.KeyUsageCertSign, nil
		parent, by = c, key
	}
	der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), by)
	if err != nil {
		t.Fatal(err)
	}
	made, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	return made, key
}

// stores returns a keystore and a truststore in the cluster's format.
func (s *confluentCluster) stores(t *testing.T, c *x509.Certificate, key *ecdsa.PrivateKey) (own, trust []byte) {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	var keys, trusted bytes.Buffer
	switch s.store {
	case "PEM":
		for _, b := range []pem.Block{{Type: "PRIVATE KEY", Bytes: der}, {Type: "CERTIFICATE", Bytes: c.Raw}} {
			_ = pem.Encode(&keys, &b)
		}
		_ = pem.Encode(&trusted, &pem.Block{Type: "CERTIFICATE", Bytes: s.caCert.Raw})
	case "JKS":
		chain := []keystore.Certificate{{Type: "X509", Content: c.Raw}, {Type: "X509", Content: s.caCert.Raw}}
		a, b := keystore.New(), keystore.New()
		err = errors.Join(
			a.SetPrivateKeyEntry("localhost", keystore.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: der, CertificateChain: chain}, []byte(storePassword)),
			b.SetTrustedCertificateEntry("caroot", keystore.TrustedCertificateEntry{CreationTime: time.Now(), Certificate: chain[1]}),
			a.Store(&keys, []byte(storePassword)), b.Store(&trusted, []byte(storePassword)))
	default:
		text, bad := pkcs12.Modern.Encode(key, c, []*x509.Certificate{s.caCert}, storePassword)
		known, bad2 := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{s.caCert}, storePassword)
		keys.Write(text)
		trusted.Write(known)
		err = errors.Join(bad, bad2)
	}
	if err != nil {
		t.Fatal(err)
	}
	return keys.Bytes(), trusted.Bytes()
}

// installKeystores writes a machine's keystores and truststores, using the Ansible collection's file names.
func (s *confluentCluster) installKeystores(t *testing.T, m testenv.Machine, end time.Time) {
	t.Helper()
	var text strings.Builder
	text.WriteString("install -d -m 0755 /var/ssl/private\n")
	for _, server := range []string{"kafka_broker", "kafka_controller"} {
		c, key := s.issue(t, m.Name, m.Address, end)
		own, trust := s.stores(t, c, key)
		for kind, content := range map[string][]byte{"keystore": own, "truststore": trust} {
			file := fmt.Sprintf("/var/ssl/private/%s.%s.jks", server, kind)
			fmt.Fprintf(&text, "echo %s | base64 -d >%[2]s.new\nchown cp-kafka:confluent %[2]s.new\nchmod 0640 %[2]s.new\nmv %[2]s.new %[2]s\n", base64.StdEncoding.EncodeToString(content), file)
		}
	}
	on(t, m, text.String())
}

// listener returns the settings that the Ansible collection writes for a listener.
func (s *confluentCluster) listener(server, name, mechanism string) string {
	of := "listener.name." + strings.ToLower(name) + "."
	text := fmt.Sprintf(`%[1]sssl.truststore.location=/var/ssl/private/%[2]s.truststore.jks
%[1]sssl.keystore.location=/var/ssl/private/%[2]s.keystore.jks
%[1]sssl.principal.mapping.rules=RULE:^CN=([^,]+).*$/$1/,DEFAULT
`, of, server)
	if s.store == "PEM" {
		text += of + "ssl.truststore.type=PEM\n" + of + "ssl.keystore.type=PEM\n"
	} else {
		text += fmt.Sprintf("%[1]sssl.truststore.password=%[2]s\n%[1]sssl.keystore.password=%[2]s\n%[1]sssl.key.password=%[2]s\n", of, storePassword)
	}
	switch mechanism {
	case "":
		return text + of + "sasl.enabled.mechanisms=none\n" + of + "ssl.client.auth=required\n"
	case "PLAIN":
		return text + fmt.Sprintf(`%[1]sssl.client.auth=none
%[1]ssasl.enabled.mechanisms=PLAIN
%[1]splain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="%[2]s" user_admin="%[2]s" user_shop="%[3]s" user_guest="%[3]s";
`, of, adminPassword, shopPassword)
	}
	return text + fmt.Sprintf(`%[1]sssl.client.auth=none
%[1]ssasl.enabled.mechanisms=%[2]s
%[1]s%[3]s.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="%[4]s";
`, of, mechanism, strings.ToLower(mechanism), adminPassword)
}

// properties returns the controller and broker properties files for machine i.
func (s *confluentCluster) properties(i int) (controller, broker string) {
	protocol, controllers := "SASL_SSL", "PLAIN"
	if s.mechanism == "" {
		protocol, controllers = "SSL", ""
	}
	var voters, admins []string
	for n, m := range s.machines {
		voters = append(voters, fmt.Sprintf("%d@%s:9093", 9991+n, m.Address))
		admins = append(admins, "User:"+m.Name)
	}
	common := fmt.Sprintf(`# Maintained by Ansible
confluent.ansible.managed=true
controller.listener.names=CONTROLLER
controller.quorum.voters=%s
inter.broker.listener.name=BROKER
kafka.rest.enable=false
listener.security.protocol.map=CONTROLLER:%[2]s,INTERNAL:%[2]s,BROKER:%[2]s
log.retention.hours=168
num.io.threads=16
num.partitions=1
offsets.topic.replication.factor=3
offsets.topic.num.partitions=3
log.cleaner.dedupe.buffer.size=4194304
transaction.state.log.min.isr=2
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:admin;%[3]s
`, strings.Join(voters, ","), protocol, strings.Join(admins, ";"))
	if s.mechanism != "" {
		common += fmt.Sprintf("sasl.enabled.mechanisms=%[1]s\nsasl.mechanism.inter.broker.protocol=%[1]s\nsasl.mechanism.controller.protocol=%[2]s\n", s.mechanism, controllers)
	}
	at := s.machines[i].Address
	controller = common + fmt.Sprintf("process.roles=controller\nnode.id=%d\nlisteners=CONTROLLER://:9093\nadvertised.listeners=CONTROLLER://%s:9093\nlog.dirs=/var/lib/controller/data\n", 9991+i, at) +
		s.listener("kafka_controller", "CONTROLLER", controllers) + s.listener("kafka_controller", "BROKER", s.mechanism)
	broker = common + fmt.Sprintf("process.roles=broker\nnode.id=%d\nlisteners=INTERNAL://:9092,BROKER://:9091\nadvertised.listeners=INTERNAL://%s:9092,BROKER://%[2]s:9091\nlog.dirs=/var/lib/kafka/data\n", i+1, at) +
		s.listener("kafka_broker", "CONTROLLER", controllers) + s.listener("kafka_broker", "INTERNAL", s.mechanism) + s.listener("kafka_broker", "BROKER", s.mechanism)
	return controller, broker
}

// install unpacks Kafka on machine i and starts its controller and broker as systemd units.
func (s *confluentCluster) install(t *testing.T, i int, tree release.Pack) {
	m := s.machines[i]
	software, err := tree.Open()
	if err != nil {
		t.Error(err)
		return
	}
	defer software.Close()
	on(t, m, "groupadd confluent; useradd --system --gid confluent --home-dir /var/empty cp-kafka")
	s.installKeystores(t, m, time.Now().Add(30*24*time.Hour))
	controller, broker := s.properties(i)
	scram := ""
	if strings.HasPrefix(s.mechanism, "SCRAM") {
		for _, user := range []string{"admin=" + adminPassword, "shop=" + shopPassword, "guest=" + shopPassword} {
			name, password, _ := strings.Cut(user, "=")
			scram += fmt.Sprintf(" --add-scram '%s=[name=%s,password=%s]'", s.mechanism, name, password)
		}
	}
	text := "set -e\nmkdir -p /opt/kafka /etc/kafka /etc/controller /var/lib/kafka/data /var/lib/controller/data\ntar -xf - -C /opt/kafka\n" +
		"printf %s " + remote.Quote(controller) + " >/etc/controller/server.properties\nprintf %s " + remote.Quote(broker) + " >/etc/kafka/server.properties\n" +
		"export KAFKA_HEAP_OPTS=-Xmx128m LOG_DIR=/tmp/format\n/opt/kafka/bin/kafka-storage.sh format -t " + kraftID + " -c /etc/controller/server.properties" + scram +
		"\n/opt/kafka/bin/kafka-storage.sh format -t " + kraftID + " -c /etc/kafka/server.properties\nmkdir -p /var/log/kafka /var/log/controller\n" +
		"chown -R cp-kafka:confluent /var/lib/kafka /var/lib/controller /etc/kafka /etc/controller /var/log/kafka /var/log/controller\nchmod 0640 /etc/kafka/server.properties /etc/controller/server.properties\n"
	for unit, dir := range map[string]string{"confluent-kcontroller": "controller", "confluent-kafka": "kafka"} {
		text += fmt.Sprintf(`cat >/usr/lib/systemd/system/%[1]s.service <<'END'
[Service]
User=cp-kafka
Group=confluent
Environment="KAFKA_HEAP_OPTS=-Xmx300m -Xms300m" "KAFKA_JVM_PERFORMANCE_OPTS=%[3]s" "LOG_DIR=/var/log/%[2]s"
ExecStart=/opt/kafka/bin/kafka-server-start.sh /etc/%[2]s/server.properties
[Install]
WantedBy=multi-user.target
END
`, unit, dir, quickJVM)
	}
	text += "systemctl daemon-reload\nsystemctl enable --quiet --now confluent-kcontroller confluent-kafka\n"
	root, err := remote.Dial(t.Context(), sshHost(m))
	if err != nil {
		t.Error(err)
		return
	}
	defer root.Close()
	if _, err := root.Run(t.Context(), remote.Script{Step: "set up the machine", Stdin: software, Text: text}); err != nil {
		t.Error(err)
	}
}

// client returns the configuration for a client that authenticates as user with the cluster's mechanism.
func (s *confluentCluster) client(t *testing.T, user, password string) *sarama.Config {
	t.Helper()
	c := loadConfig()
	trusted := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.caCert.Raw})
	switch s.mechanism {
	case "":
		own, key := s.issue(t, user, "", time.Now().Add(time.Hour))
		roots := x509.NewCertPool()
		roots.AddCert(s.caCert)
		c.Net.TLS.Enable, c.Net.TLS.Config = true, &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{{Certificate: [][]byte{own.Raw}, PrivateKey: key}}}
	case "PLAIN":
		if err := (adminapi.Login{User: user, Password: password, Mechanism: "SCRAM-SHA-512", Authority: string(trusted)}).Apply(c); err != nil {
			t.Fatal(err)
		}
		c.Net.SASL.Mechanism = sarama.SASLTypePlaintext
	default:
		if err := (adminapi.Login{User: user, Password: password, Mechanism: s.mechanism, Authority: string(trusted)}).Apply(c); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

// newConfluentCluster starts a confluentCluster with ACLs for the user shop and none for guest.
func newConfluentCluster(t *testing.T, mechanism, store string, numbers ...int) *confluentCluster {
	t.Helper()
	s := &confluentCluster{mechanism: mechanism, store: store}
	s.caCert, s.key = s.issue(t, "Example Root", "", time.Now().Add(365*24*time.Hour))
	t.Cleanup(func() {
		for _, n := range numbers {
			if err := testenv.Remove(cleanupContext(t), bareStack, fmt.Sprintf("bare-%d", n)); err != nil {
				t.Error(err)
			}
		}
	})
	s.machines = bareMachines(t, numbers...)
	t.Cleanup(func() {
		for _, m := range s.machines {
			if t.Failed() {
				output, err := m.Exec(cleanupContext(t), "sh", "-c", "journalctl --no-pager --output cat --lines 15 --unit 'confluent-*'; journalctl --no-pager --output cat --lines 25 --unit 'weir-*'")
				t.Logf("%s: %v\n%s", m.Name, err, output)
			}
		}
	})
	for _, m := range s.machines {
		s.brokers = append(s.brokers, m.Address+":9092")
	}
	lock, err := kafka.Release(kafka.Newest)
	if err != nil {
		t.Fatal(err)
	}
	tree := packRelease(t, lock)
	var wg sync.WaitGroup
	for i := range s.machines {
		wg.Go(func() { s.install(t, i, tree) })
	}
	wg.Wait()
	admin := s.client(t, s.admin(), adminPassword)
	eventuallyWithin(t, 2*settleTimeout, "the cluster takes rights", func() bool {
		a, err := sarama.NewClusterAdmin(s.brokers, admin)
		if err != nil {
			return false
		}
		defer a.Close()
		all, _, err := a.DescribeCluster()
		if err != nil || len(all) < len(s.machines) {
			return false
		}
		allow := func(kind sarama.AclResourceType, name string, operation sarama.AclOperation) *sarama.ResourceAcls {
			return &sarama.ResourceAcls{
				Resource: sarama.Resource{ResourceType: kind, ResourceName: name, ResourcePatternType: sarama.AclPatternLiteral},
				Acls:     []*sarama.Acl{{Principal: "User:shop", Host: "*", Operation: operation, PermissionType: sarama.AclPermissionAllow}},
			}
		}
		return a.CreateACLs([]*sarama.ResourceAcls{allow(sarama.AclResourceTopic, "*", sarama.AclOperationAll), allow(sarama.AclResourceCluster, "kafka-cluster", sarama.AclOperationAll)}) == nil
	})
	return s
}

// admin returns the name of a super user. With mTLS, the brokers' certificates identify the super users.
func (s *confluentCluster) admin() string {
	if s.mechanism == "" {
		return s.machines[0].Name
	}
	return "admin"
}

// unauthorizedError returns the error message that a user without ACLs gets when producing.
func (s *confluentCluster) unauthorizedError(t *testing.T) string {
	t.Helper()
	p, err := sarama.NewSyncProducer(s.brokers, s.client(t, "guest", shopPassword))
	if err != nil {
		return err.Error()
	}
	defer p.Close()
	_, _, err = p.SendMessage(&sarama.ProducerMessage{Topic: "meanwhile", Value: sarama.StringEncoder("x")})
	return fmt.Sprint(err)
}

// certExpiries returns the expiry date of the certificate that each of a machine's listeners presents, keyed by
// port.
func certExpiries(t *testing.T, m testenv.Machine) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, port := range []string{"9091", "9092", "9093"} {
		conn, err := tls.Dial("tcp", net.JoinHostPort(m.Address, port), &tls.Config{
			InsecureSkipVerify: true, // the certificate is only inspected
			VerifyPeerCertificate: func(chain [][]byte, _ [][]*x509.Certificate) error {
				c, err := x509.ParseCertificate(chain[0])
				if err == nil {
					found[port] = c.NotAfter.Format(time.DateOnly)
				}
				return errors.New("seen")
			},
		})
		if err == nil {
			_ = conn.Close()
		}
	}
	return found
}

func TestAdopt_SecuredClusterAndCertificateRenewal_Soak(t *testing.T) {
	t.Parallel() // this test uses dedicated machines
	newConfluentCluster(t, "SCRAM-SHA-512", "PKCS12", 51, 52, 53).wantAdopted(t, nil)
}

// flags returns the flags that make ops log in to the machines as root.
func (s *confluentCluster) flags(t *testing.T) []string {
	t.Helper()
	all := s.existingCluster.flags(t)
	for i, m := range s.machines {
		all[2*i+1] = fmt.Sprintf("%s=root@%s", m.Name, m.Address)
	}
	return all
}

// wantAdopted adopts the cluster, changes a setting and renews certificates while a client is producing.
func (s *confluentCluster) wantAdopted(t *testing.T, then func(p project, stack string), flags ...string) {
	l := startLoadAs(t, "meanwhile", s.brokers, s.client(t, "shop", shopPassword))
	before := s.unauthorizedError(t)
	if !strings.Contains(before, "not authorized") {
		t.Fatalf("user without ACLs: got %q, want an authorization error", before)
	}
	p, stack := newTestProject(t), adoptStack+"-"+s.machines[0].Name
	r := p.mustOps(t, 0, slices.Concat([]string{"adopt", stack, "--yes"}, s.flags(t), flags)...)
	t.Logf("ops adopt said:\n%s", r.stdout)
	wantAll(t, r.stdout, "3 brokers, 3 dedicated controllers", "is healthy", s.brokers[0])
	wantNone(t, r.all(), adminPassword, shopPassword, storePassword)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--no-verify").stdout, "no changes, checked in")
	wantNoFileWith(t, p.dir, []string{adminPassword, shopPassword, storePassword})
	if s.mechanism != "" {
		wantAll(t, on(t, s.machines[0], "cat /etc/weir/kafka/secrets.properties; stat -c '%U %a' /etc/weir/kafka/secrets.properties"), adminPassword, "weir-kafka 400")
	}

	p.forStack(stack).editCluster(t, func(_, k map[string]any) { k["config"].(map[string]any)["socket.request.max.bytes"] = 104857601 })
	wantAll(t, p.mustOps(t, 0, "up", "--stack", stack, "--yes").stdout, "is healthy")

	if s.mechanism == "SCRAM-SHA-512" {
		wantAll(t, p.mustOps(t, 2, "user", "delete", "admin", "--stack", stack, "--yes").stderr, "cannot delete user admin: the brokers and ops authenticate as this user")
	}
	if then != nil {
		then(p, stack)
	}

	m := s.machines[1]
	pids := on(t, m, "pgrep java | sort")
	end := time.Now().Add(200 * 24 * time.Hour)
	s.installKeystores(t, m, end)
	on(t, m, "/etc/weir/kafka/certificates.sh") // its service normally runs this every five minutes
	want := end.UTC().Format(time.DateOnly)
	eventually(t, "the servers show the new certificates", func() bool {
		all := certExpiries(t, m)
		return all["9091"] == want && all["9092"] == want && all["9093"] == want
	})
	if after := on(t, m, "pgrep java | sort"); after != pids {
		t.Errorf("got PIDs %q, want %q", after, pids)
	}
	if after := s.unauthorizedError(t); after != before {
		t.Errorf("user without ACLs: got %q, want %q", after, before)
	}
	l.finish(t)
}
