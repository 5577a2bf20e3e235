package e2e

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
)

// securedUsers declares a user with the ACLs that kafkatest's AssertShopPermissions check expects, and securedTopics declares
// the topics that those ACLs refer to.
const (
	securedTopics = `    topics:
      - {name: orders.old}
      - {name: prices}
      - {name: prices.eu}
      - {name: prices.secret}
`
	securedUsers = `    users:
      seller:
        write: [orders]
        read: [prices.*]
        groups: [shop.*]
        acls: [{deny: [Read], topics: [prices.secret]}, {allow: [Write], transactionalIds: [shop]}]
`
	leavingUser = "      leaving: {write: [orders]}\n"
)

// login returns the client credentials that ops user credentials writes for a user.
func (p project) login(t *testing.T, user string) adminapi.Login {
	t.Helper()
	dir := t.TempDir()
	p.mustOps(t, 0, "user", "credentials", user, "--dir", dir)
	l := adminapi.Login{User: user}
	for name, into := range map[string]*string{"sasl.password": &l.Password, "sasl.mechanisms": &l.Mechanism} {
		text, err := os.ReadFile(filepath.Join(dir, "librdkafka.conf"))
		if err != nil {
			t.Fatal(err)
		}
		_, value, _ := strings.Cut(string(text), "\n"+name+"=")
		*into, _, _ = strings.Cut(value, "\n")
	}
	caPEM, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
	if err != nil {
		t.Fatal(err)
	}
	l.Authority = string(caPEM)
	return l
}

func (c securedCluster) connect(t *testing.T, l adminapi.Login) kafkatest.User {
	t.Helper()
	u, err := kafkatest.Connect(t, &net.Dialer{}, l, c.at(9096)...)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

func (c securedCluster) authenticateAll(ctx context.Context, l adminapi.Login) error {
	return authenticateAll(ctx, l, c.at(9096))
}

// authenticateAll returns an error unless every broker accepts the credentials.
func authenticateAll(ctx context.Context, l adminapi.Login, brokers []string) error {
	access := adminapi.Access{Client: "a test", Version: sarama.V3_9_0_0, Negotiates: true, Dialer: &net.Dialer{}, Answer: 10 * time.Second}
	for _, address := range brokers {
		if err := access.LogIn(ctx, address, l); err != nil {
			return err
		}
	}
	return nil
}

// testUsers declares users and checks that they have exactly the declared permissions, including after another
// up. It returns one user's credentials.
func (c securedCluster) testUsers(t *testing.T) adminapi.Login {
	t.Helper()
	staying := strings.Replace(c.file(t), "    topics:\n", securedTopics, 1) + securedUsers
	c.setFile(t, staying+leavingUser+tillWithPassword)
	c.mustOps(t, 0, "up", "--no-verify")
	seller, leaving := c.login(t, "seller"), c.connect(t, c.login(t, "leaving"))
	till := c.login(t, "till")
	c.connect(t, seller).AssertShopPermissions(t)
	if err := leaving.Write("orders"); err != nil {
		t.Error(err)
	}

	on(t, c.machines[0], "/opt/weir/kafka/current/bin/kafka-acls.sh --bootstrap-server 172.30.130.11:9091 --command-config /etc/weir/kafka/login.properties --add --allow-principal User:mallory --operation Read --topic orders")
	c.setFile(t, staying+tillWithCertificate)
	wantAll(t, c.mustOps(t, 0, "up", "--no-verify").all(), "1 removed")
	if err := leaving.Write("orders"); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		t.Errorf("writing as a removed user on an open connection: got %v, want an authorization error", err)
	}
	c.connect(t, seller).AssertShopPermissions(t)
	if err := c.authenticateAll(t.Context(), till); !errors.Is(err, adminapi.ErrWrongPassword) {
		t.Errorf("the password of a user that changed to mTLS: got %v, want it to be rejected", err)
	}
	on(t, c.machines[0], "/opt/weir/kafka/current/bin/kafka-configs.sh --bootstrap-server 172.30.130.11:9091 --command-config /etc/weir/kafka/login.properties --alter --entity-type clients --entity-default --add-config producer_byte_rate=9000000")
	wantAll(t, c.mustOps(t, 10, "drift").stdout, "right mallory: Read on topic orders", "quota default client-id")
	wantAll(t, c.mustOps(t, 0, "quota", "delete", "--yes").stdout, "1 quota deleted")
	wantAll(t, c.mustOps(t, 2, "quota", "delete", "default client-id").all(), "has no undeclared quota")
	c.mustOps(t, 0, "acl", "delete", "--yes")
	wantNone(t, c.mustOps(t, 0, "acl", "list").stdout, "mallory", "leaving")
	return c.testRotation(t, seller)
}

// testRotation rotates a user's password. Both passwords must work until the old one is revoked.
func (c securedCluster) testRotation(t *testing.T, old adminapi.Login) adminapi.Login {
	t.Helper()
	output := c.mustOps(t, 0, "user", "password", old.User, "--yes").all()
	next := c.login(t, old.User)
	if err := errors.Join(c.authenticateAll(t.Context(), old), c.authenticateAll(t.Context(), next)); err != nil || old.Password == next.Password {
		t.Errorf("during a rotation: %v", err)
	}
	c.mustOps(t, 2, "user", "password", old.User, "--revoke-old="+next.Mechanism, "--yes")
	output += c.mustOps(t, 0, "user", "password", old.User, "--revoke-old", "--yes").all()
	revoked := func(ctx context.Context) error {
		if err := c.authenticateAll(ctx, old); !errors.Is(err, adminapi.ErrWrongPassword) {
			return errors.New("the old password still works")
		}
		return c.authenticateAll(ctx, next)
	}
	if err := rollout.Wait(t.Context(), 30*time.Second, revoked, nil); err != nil {
		t.Error(err)
	}
	wantNone(t, output, old.Password, next.Password)
	wantNoFileWith(t, c.dir, []string{old.Password, next.Password})
	for _, m := range c.machines {
		for _, password := range []string{old.Password, next.Password} {
			on(t, m, "! grep -rqF -D skip '"+password+"' /etc /var /opt /tmp /root /run/systemd /run/credentials 2>/dev/null && ! journalctl --no-pager | grep -qF '"+password+"'")
		}
	}
	return next
}
