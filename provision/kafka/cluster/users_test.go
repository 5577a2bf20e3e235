package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/parallel"
)

// securedFixture wraps a running secured broker with test helpers.
type securedFixture struct {
	kafkatest.SecuredBroker
	t *testing.T
}

func (c securedFixture) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c securedFixture) login(user string, p access.Password) adminapi.Login {
	return adminapi.Login{User: user, Password: p.Text, Mechanism: p.Mechanism, Authority: c.CA}
}

// user creates a user and waits until the broker has applied the password and all ACLs.
func (c securedFixture) user(name string, r access.Permissions) kafkatest.User {
	c.t.Helper()
	p := access.Password{Mechanism: access.SCRAM512, Text: access.NewPassword()}
	c.must(c.Admin.SetPassword(c.t.Context(), name, p))
	for _, b := range access.Plan(nil, nil, r.ACLs()) {
		c.must(c.Admin.ChangeRules(c.t.Context(), access.Principal(name), b))
	}
	c.eventually(func(ctx context.Context) error {
		return c.Admin.CheckACLsPropagated(ctx, access.Principal(name), r.ACLs())
	})
	c.eventually(func(ctx context.Context) error { return c.Admin.Access().LogIn(ctx, c.Passwords, c.login(name, p)) })
	u, err := kafkatest.Connect(c.t, &net.Dialer{}, c.login(name, p), c.Passwords)
	c.must(err)
	return u
}

func (c securedFixture) eventually(holds func(context.Context) error) {
	c.t.Helper()
	c.must(rollout.Wait(c.t.Context(), 30*time.Second, holds, nil))
}

func TestSecuredCluster_Users_WithJVM(t *testing.T) {
	c := securedFixture{kafkatest.StartSecured(t), t}
	for _, name := range kafkatest.ShopTopics {
		c.must(c.Admin.Create(t.Context(), kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: 1}))
	}
	t.Run("have only the declared permissions", c.refusals)
	t.Run("cannot reach reserved resources with wildcards", c.wildcards)
	t.Run("are authorized by host", c.hosts)
	t.Run("have two passwords during a rotation", c.rotation)
	t.Run("lose their permissions on an open connection", c.removal)
	t.Run("have quotas", c.quotas)
	t.Run("keep their passwords across a broker restart", c.restart)
}

func (c securedFixture) refusals(t *testing.T) {
	c.user("shop", kafkatest.ShopPermissions()).AssertShopPermissions(t)
	for _, l := range []adminapi.Login{
		c.login("nobody", access.Password{Mechanism: access.SCRAM512, Text: "x"}), c.login("shop", access.Password{Mechanism: access.SCRAM512, Text: "x"}),
	} {
		if err := c.Admin.Access().LogIn(t.Context(), c.Passwords, l); !errors.Is(err, adminapi.ErrWrongPassword) {
			t.Errorf("%s: got %v, want that the password is wrong", l.User, err)
		}
	}
}

func (c securedFixture) wildcards(t *testing.T) {
	const configs, history = "weir-connect-configs", "__weir_mirror.old.id"
	for _, name := range []string{access.CertificatesTopic, configs, history} {
		c.must(c.Admin.Create(t.Context(), kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: 1}))
	}
	star := []string{"*"}
	acls := access.Permissions{Write: star, Read: star, Groups: star, Transactions: star}.ACLs()
	u := c.user("ingest", access.PermissionsOf(access.WithDenials("ingest", acls)))
	workers := c.user(access.WorkersUser, access.PermissionsOf(access.WithDenials(access.WorkersUser, acls)))
	for _, try := range []struct {
		name      string
		err, want error
	}{
		{"write another topic", u.Write("orders"), nil},
		{"read a mirror's history", u.Read(history), nil},
		{"write a mirror's history", u.Write(history), sarama.ErrTopicAuthorizationFailed},
		{"write the certificate list", u.Write(access.CertificatesTopic), sarama.ErrTopicAuthorizationFailed},
		{"write connector configurations", u.Write(configs), sarama.ErrTopicAuthorizationFailed},
		{"read connector configurations", u.Read(configs), sarama.ErrTopicAuthorizationFailed},
		{"join the workers' group", u.Join("weir-connect", "orders"), sarama.ErrGroupAuthorizationFailed},
		{"fence the workers' leader", u.Transact("connect-cluster-weir-connect"), sarama.ErrTransactionalIDAuthorizationFailed},
		{"workers: use their own resources", errors.Join(workers.Write(configs), workers.Read(configs), workers.Write(history), workers.Join("weir-connect", "orders")), nil},
		{"workers: write the certificate list", workers.Write(access.CertificatesTopic), sarama.ErrTopicAuthorizationFailed},
	} {
		if !errors.Is(try.err, try.want) {
			t.Errorf("%s: got %v, want %v", try.name, try.err, try.want)
		}
	}
}

// viaAddress is a dialer that connects to the given loopback address, which thereby also becomes the client's
// source address.
type viaAddress string

func (at viaAddress) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	return new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(string(at), port))
}

func (c securedFixture) hosts(t *testing.T) {
	const four, six = viaAddress("127.0.0.1"), viaAddress("::1")
	if l, err := net.Listen("tcp6", "[::1]:0"); err != nil {
		t.Skipf("this computer has no IPv6: %v", err)
	} else {
		_ = l.Close()
	}
	for i, rule := range []struct {
		host            string
		denied, allowed viaAddress
	}{
		{"::1", six, four}, {"0:0:0:0:0:0:0:1", six, four}, {"::ffff:127.0.0.1", four, six}, {"127.0.0.0/8", four, six}, {"::/64", six, four},
	} {
		name, p := fmt.Sprintf("host-%d", i), access.Password{Mechanism: access.SCRAM256, Text: "x"}
		c.must(c.Admin.SetPassword(t.Context(), name, p))
		c.user(name, access.Permissions{Read: []string{"orders"}, Rules: []access.Rules{{Deny: []string{access.Read}, Topics: []string{"orders"}, Hosts: []string{rule.host}}}})
		for by, want := range map[viaAddress]error{rule.denied: sarama.ErrTopicAuthorizationFailed, rule.allowed: nil} {
			u, err := kafkatest.Connect(t, by, c.login(name, p), c.Passwords)
			c.must(err)
			if err := u.Read("orders"); !errors.Is(err, want) {
				t.Errorf("denied from %s: a client from %s got %v, want %v", rule.host, by, err, want)
			}
		}
	}
}

func (c securedFixture) rotation(t *testing.T) {
	old, next := access.Password{Mechanism: access.SCRAM512, Text: "old"}, access.Password{Mechanism: access.SCRAM256, Text: "new"}
	authenticate := func(p access.Password) error {
		return c.Admin.Access().LogIn(t.Context(), c.Passwords, c.login("rotating", p))
	}
	c.must(c.Admin.SetPassword(t.Context(), "rotating", old))
	c.must(c.Admin.SetPassword(t.Context(), "rotating", next))
	c.eventually(func(context.Context) error { return errors.Join(authenticate(old), authenticate(next)) })
	if is, err := c.Admin.Passwords(t.Context(), "rotating", "nobody"); err != nil || !slices.Equal(is["rotating"], []string{access.SCRAM256, access.SCRAM512}) || len(is) != 1 {
		t.Errorf("got %v, %v", is, err)
	}
	c.must(c.Admin.RevokePassword(t.Context(), "rotating", old.Mechanism))
	c.must(c.Admin.RevokePassword(t.Context(), "rotating", old.Mechanism)) // revoking twice must succeed
	c.eventually(func(context.Context) error {
		if err := authenticate(old); !errors.Is(err, adminapi.ErrWrongPassword) {
			return errors.New("the old password still works")
		}
		return authenticate(next)
	})
}

func (c securedFixture) removal(t *testing.T) {
	leaving := c.user("leaving", access.Permissions{Write: []string{"orders"}})
	c.must(leaving.Write("orders"))
	by := access.Rule{Principal: access.Principal("leaving"), ACL: access.Permissions{Read: []string{"orders"}}.ACLs()[0]}
	c.must(c.Admin.ChangeRules(t.Context(), by.Principal, access.Batch{ACLs: []access.ACL{by.ACL}})) // simulate a manually added ACL
	var current []access.Rule
	c.eventually(func(ctx context.Context) (err error) {
		if current, err = c.Admin.Rules(ctx, by.Principal); err == nil && len(current) != 2 {
			err = fmt.Errorf("got %v, want two rules", current)
		}
		return err
	})
	var acls []access.ACL
	for _, rule := range current {
		acls = append(acls, rule.ACL)
	}
	for _, b := range access.Removal(acls) {
		c.must(c.Admin.ChangeRules(t.Context(), by.Principal, b))
	}
	c.eventually(func(context.Context) error {
		if err := leaving.Write("orders"); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			return errors.New("who was removed still writes")
		}
		return nil
	})
	if err := leaving.Read("orders"); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
		t.Errorf("got %v for a right that was given by hand", err)
	}
}

func (c securedFixture) quotas(t *testing.T) {
	c.must(c.Admin.ChangeQuotas(t.Context(), "q", access.QuotaChange{Set: map[string]float64{"producer_byte_rate": 1024, "request_percentage": 12.5}}))
	c.must(c.Admin.ChangeQuotas(t.Context(), "q", access.QuotaChange{Remove: []string{"producer_byte_rate"}}))
	c.eventually(func(ctx context.Context) error {
		if is, err := c.Admin.UserQuotas(ctx, "q"); err != nil || len(is) != 1 || is["request_percentage"] != 12.5 {
			return errors.New("the quotas are not as set")
		}
		return nil
	})
	if is, err := c.Admin.UserQuotas(t.Context(), "nobody"); err != nil || len(is) > 0 {
		t.Errorf("got %v, %v", is, err)
	}
	c.describeConcurrently(t, "q")
}

// describeConcurrently compares the results of batched and single requests. withQuota names a user that has a quota.
func (c securedFixture) describeConcurrently(t *testing.T, withQuota string) {
	const withACL = "batched"
	acl := access.ACL{Resource: access.Topic, Name: "orders", Operation: access.Read, Host: access.Anywhere}
	c.must(c.Admin.ChangeRules(t.Context(), access.Principal(withACL), access.Batch{ACLs: []access.ACL{acl}}))
	c.must(c.Admin.SetPassword(t.Context(), withACL, access.Password{Mechanism: access.SCRAM512, Text: "secret"}))
	c.eventually(func(ctx context.Context) error {
		if u, err := c.Admin.User(ctx, withACL); err != nil || len(u.ACLs) != 1 || len(u.Passwords) != 1 {
			return fmt.Errorf("got %+v, %v; want an ACL and a password", u, err)
		}
		return nil
	})
	names := slices.Repeat([]string{withQuota, withACL, "nobody"}, 10)
	batched, errs := parallel.Try(names, func(name string) (access.User, error) {
		return c.Admin.User(t.Context(), name)
	})
	c.must(errors.Join(errs...))
	for i, name := range names {
		single, err := c.Admin.User(t.Context(), name)
		if err != nil || !reflect.DeepEqual(batched[i], single) {
			t.Errorf("%s: got %+v in a batch, want %+v, %v", name, batched[i], single, err)
		}
	}
}

// When replaying a deletion, Kafka drops the users that follow it in an unordered map. With many removed users,
// that would almost certainly hit this one.
func (c securedFixture) restart(t *testing.T) {
	stays := access.Password{Mechanism: access.SCRAM512, Text: "stays"}
	c.must(c.Admin.SetPassword(t.Context(), "stays", stays))
	for i := range 20 {
		name := fmt.Sprintf("left-%d", i)
		c.must(c.Admin.SetPassword(t.Context(), name, access.Password{Mechanism: access.SCRAM512, Text: "x"}))
		c.must(c.Admin.RevokePassword(t.Context(), name, access.SCRAM512))
	}
	c.Restart()
	c.eventually(func(ctx context.Context) error {
		return c.Admin.Access().LogIn(ctx, c.Passwords, c.login("stays", stays))
	})
	if is, err := c.Admin.Passwords(t.Context()); err != nil || len(is["left-7"]) > 0 || len(is["stays"]) != 1 {
		t.Errorf("got %v, %v", is, err)
	}
}
