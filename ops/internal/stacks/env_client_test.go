package stacks

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/ops/internal/stacks/client"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
)

func TestExample_PrefersDeclaredTopicThatCanBeReadBack(t *testing.T) {
	type names = []string
	acls := func(write, read names, more ...access.ACL) []access.ACL {
		return append(access.Permissions{Write: write, Read: read}.ACLs(), more...)
	}
	denyClicks := access.ACL{Resource: access.Topic, Name: "clicks", Operation: access.Read, Deny: true, Host: access.Anywhere}
	for name, c := range map[string]struct {
		acls          []access.ACL
		want          string
		writes, reads bool
	}{
		"write by prefix":        {acls(names{"ord*"}, nil), "orders", true, false},
		"read everything":        {acls(nil, names{"*"}), "clicks", false, true},
		"undeclared topic":       {acls(nil, names{"prices"}), "prices", false, true},
		"prefix without a topic": {acls(names{"new.*"}, nil), "new.example", true, false},
		"different topics":       {acls(names{"orders"}, names{"clicks"}), "orders", true, false},
		"second topic has both":  {acls(names{"clicks", "orders"}, names{"ord*"}), "orders", true, true},
		"wildcard and a name":    {acls(names{"*"}, names{"prices"}), "prices", true, true},
		"denied topic":           {acls(names{"*"}, names{"*"}, denyClicks), "orders", true, true},
		"all operations":         {[]access.ACL{{Resource: access.Topic, Name: "orders", Operation: "All"}}, "orders", true, true},
		"no topic":               {nil, "", false, true},
	} {
		if topic, writes, reads := example(c.acls, names{"clicks", "orders"}); topic != c.want || writes != c.writes || reads != c.reads {
			t.Errorf("%s: got %q, writes %t, reads %t; want %q, %t, %t", name, topic, writes, reads, c.want, c.writes, c.reads)
		}
	}
}

func TestTopicNotes_ReportMissingTopicOnlyIfConfirmed(t *testing.T) {
	missing := fmt.Errorf("describing topic orders: %w", kafka.ErrNoTopic)
	for name, c := range map[string]struct {
		declared bool
		err      error
		want     string
	}{
		"exists but is undeclared": {false, nil, "[]"},
		"missing":                  {false, missing, "does not exist; declare it"},
		"missing but declared":     {true, missing, "has not been created yet; run `ops up`"},
		"unreachable cluster":      {false, context.DeadlineExceeded, "could not check"},
	} {
		if got := fmt.Sprint(topicNotes("orders", c.declared, c.err)); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %q", name, got, c.want)
		}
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
		declared := config.Config{Users: map[string]config.User{c.user: {Authentication: c.declared}}}
		u, err := clientUser(cluster, declared, c.user)
		if err == nil && u.Method() != c.want || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %q, %v; want %q", c.name, u.Method(), err, c.want)
		}
	}
	if _, err := clientUser(cluster, config.Config{}, "job-exporter"); err == nil {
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
