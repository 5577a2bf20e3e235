package stacks

import (
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/ops/internal/stacks/client"
	"weir/provision/inventory"
	"weir/provision/kafka/access"
)

func TestExample_PrefersDeclaredTopic(t *testing.T) {
	for _, c := range []struct {
		rights access.Permissions
		want   string
		writes bool
	}{
		{access.Permissions{Write: []string{"ord*"}}, "orders", true},
		{access.Permissions{Read: []string{"*"}}, "clicks", false},
		{access.Permissions{Read: []string{"prices"}}, "prices", false},
		{access.Permissions{Write: []string{"new.*"}}, "new.example", true},
	} {
		if topic, writes := example(c.rights.ACLs(), []string{"clicks", "orders"}); topic != c.want || writes != c.writes {
			t.Errorf("%+v: got %q, %t; want %q, %t", c.rights, topic, writes, c.want, c.writes)
		}
	}
	all := []access.ACL{{Resource: access.Topic, Name: "orders", Operation: "All"}}
	if topic, writes := example(all, nil); topic != "orders" || !writes {
		t.Errorf("of a user who may do everything with orders: got %q, %t; want orders, which it writes", topic, writes)
	}
}

func TestClientUser_FollowsTheRunningCluster(t *testing.T) {
	cluster := inventory.Cluster{Kafka: &inventory.Kafka{}, Users: []inventory.User{
		{Name: "shop", Password: true}, {Name: "till", Authentication: access.MTLS}, {Name: "job-exporter"},
	}}
	for _, c := range []struct{ name, user, declared, want string }{
		{"unchanged", "shop", "", access.SCRAM},
		{"certificates are available before the password is revoked", "shop", access.MTLS, access.MTLS},
		{"other changes need ops up", "till", "", "user till is declared for scram, but still authenticates with mtls"},
		{"new user", "etl", access.OAuth, "has not been created yet"},
	} {
		u, err := clientUser(cluster, stack.Config{Users: map[string]stack.User{c.user: {Authentication: c.declared}}}, c.user)
		if err == nil && u.Method() != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %q, %v; want %q", c.name, u.Method(), err, c.want)
		}
	}
	if _, err := clientUser(cluster, stack.Config{}, "job-exporter"); err == nil {
		t.Error("the credentials of a job can be exported")
	}
}

func TestAddOAuth_SecretAndClientID(t *testing.T) {
	provider, user := &inventory.OAuth{TokenURL: "https://idp.example/token"}, inventory.User{Subject: "7@clients"}
	for _, c := range []struct{ secret, id, want string }{
		{"", "", "7@clients CLIENT_SECRET [replace CLIENT_SECRET"},
		{"s3cret\r\n", "7", "7 s3cret [] <nil>"},
		{"a\nssl.key=b", "", "only printable ASCII"},
	} {
		t.Setenv(clientSecretVariable, c.secret)
		var files client.Client
		notes, err := addOAuth(&files, provider, user, clientFlags{clientID: c.id})
		if got := fmt.Sprintln(files.User, files.Password, notes, err); !strings.Contains(got, c.want) {
			t.Errorf("secret %q: got %q, want %q", c.secret, got, c.want)
		}
	}
}
