package denial

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"weir/ops/internal/access/acl"
	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

const journalPrefix = "1767323040.000001 one kafka-server-start.sh[7]: "

// message returns a line of the broker's log. resource has the form Topic:LITERAL:orders.
func message(user, operation, resource string) string {
	return fmt.Sprintf("[2026-01-02 03:04:00,000] INFO Principal = User:%s is Denied operation = %s from host = 10.0.0.9 on resource = %s "+
		"for request = Produce with resourceRefCount = 1 based on rule DefaultDeny (kafka.authorizer.logger)\n", user, operation, resource)
}

// readLog runs the script in a shell whose journalctl prints each line of log as an entry, and exits with the given status.
func readLog(t *testing.T, log string, status int) (Log, error) {
	t.Helper()
	dir := t.TempDir()
	journalctl := fmt.Sprintf("#!/bin/sh\nLC_ALL=C sed 's/^/%s/' || exit\necho problem >&2\nexit %d\n", journalPrefix, status)
	if err := os.WriteFile(filepath.Join(dir, "journalctl"), []byte(journalctl), 0o700); err != nil {
		t.Fatal(err)
	}
	shell := remotetest.New("one").On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
		var stderr bytes.Buffer
		c := exec.Command("sh", "-euc", s.Text)
		c.Env, c.Stdin, c.Stderr = append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH")), strings.NewReader(log), &stderr
		out, err := c.Output()
		return remote.Result{Stdout: out, Stderr: stderr.Bytes()}, err
	})
	return Read(t.Context(), shell, []string{"weir-kafka.service"})
}

func TestRead(t *testing.T) {
	one := message("shop", "WRITE", "Topic:LITERAL:orders")
	for _, c := range []struct {
		name, log string
		status    int
		want      string
	}{
		{"empty", "", 0, "0 0 false <nil>"},
		{"among other lines", "end\nfailed\n" + one + "INFO started\n", 0, "1 0 false <nil>"},
		{"inside another message", "[2026-01-02 03:04:00,000] INFO Member " + one, 0, "0 1 false <nil>"},
		{"long name", message("shop", "READ", "Group:LITERAL:"+strings.Repeat("x", 30000)), 0, "0 1 false <nil>"},
		{"unknown operation", message("shop", "FLY", "Topic:LITERAL:orders"), 0, "0 1 false <nil>"},
		{"many denials", strings.Repeat(one, 6000), 0, "5000 0 true <nil>"},
		{"long journal", strings.Repeat("INFO\n", 50000) + one, 0, "0 0 true <nil>"},
		{"failure", one, 1, `0 0 false journalctl failed: "problem\n"`},
	} {
		log, err := readLog(t, c.log, c.status)
		if got := fmt.Sprint(len(log.Entries), log.Unreadable, log.Truncated, err); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func rulesOf(user string, acls []access.ACL) (rules []acl.Binding) {
	for _, a := range acls {
		rules = append(rules, acl.Binding{User: user, ACL: a})
	}
	return rules
}

func summarize(messages ...string) ([]Denial, int) {
	has := access.Permissions{Read: []string{"orders"}, Groups: []string{"app"}, Rules: []access.Rules{
		{Deny: []string{"Read"}, Topics: []string{"secret"}}, {Allow: []string{"Write"}, Topics: []string{"near"}, Hosts: []string{"10.0.0.7"}},
	}}
	rules := rulesOf("shop", has.ACLs())
	has.Write = []string{"revoked"}
	other := access.Permissions{Groups: []string{"pay.*", "app"}, Rules: []access.Rules{
		{Allow: []string{"Write"}, TransactionalIDs: []string{"pay.tx"}, Hosts: []string{"10.0.0.7"}}, {Allow: []string{"Read"}, Groups: []string{"*"}},
	}}
	var entries []Entry
	for _, m := range messages {
		if e, ok := parse(journalPrefix + strings.TrimSuffix(m, "\n")); ok {
			entries = append(entries, e)
		}
	}
	return Summarize(entries, rules, []inventory.User{{Name: "shop", ACLs: has.ACLs()}, {Name: "job-connect"}, {Name: "pay", ACLs: other.ACLs()}, {Name: "etl", Authentication: access.OAuth, Subject: "4f1c"}})
}

func TestSummarize(t *testing.T) {
	for _, c := range []struct{ user, operation, resource, want string }{
		{"shop", "WRITE", "Topic:LITERAL:orders", `shop was denied Write on topic orders 1 time, last at 03:04:00 UTC write: ["orders"]`},
		{"shop", "DescribeConfigs", "Topic:LITERAL:null", `acls: [{allow: [DescribeConfigs], topics: ["null"]}]`},
		{"shop", "READ", "Group:LITERAL:a:b", `groups: ["a:b"]`},
		{"shop", "WRITE", "TransactionalId:LITERAL:t", `acls: [{allow: [Write], transactionalIds: ["t"]}]`},
		{"shop", "DESCRIBE_CONFIGS", "Cluster:LITERAL:kafka-cluster", "acls: [{allow: [DescribeConfigs], cluster: true}]"},
		{"shop", "DELETE", "Topic:LITERAL:app-a-repartition", `streams: ["app"]`},
		{"shop", "ALTER", "Topic:LITERAL:app-a-repartition", "allow: [Alter]"},
		{"oauth:4f1c", "READ", "Topic:LITERAL:orders", "etl was denied"},
		{"shop", "DESCRIBE", "Topic:LITERAL:orders", "nothing"},
		{"shop", "READ", "Topic:LITERAL:secret", "a deny ACL applies"},
		{"shop", "WRITE", "Topic:LITERAL:revoked", "ops repair"},
		{"shop", "WRITE", "Topic:LITERAL:near", "only from other hosts"},
		{"shop", "READ", "Topic:LITERAL:weir-connect-configs", "belongs to Kafka or weir"},
		{"shop", "READ", "Topic:LITERAL:__consumer_offsets", "belongs to Kafka or weir"},
		{"shop", "ALTER", "Cluster:LITERAL:kafka-cluster", "only an administrator"},
		{"shop", "ALL", "Topic:LITERAL:orders", "only an administrator"},
		{"shop", "READ", "Group:LITERAL:*", "is unusual"},
		{"shop", "READ", "Topic:LITERAL:a:b", "is unusual"},
		{"shop", "CREATE_TOKENS", "User:LITERAL:admin", "is unusual"},
		{"shop", "READ", "Group:LITERAL:a\"], write: [\"b\x1b[2J`", `"a\"], write: [\"b\x1b[2J\x60"`},
		{"shop", "DESCRIBE", "TransactionalId:LITERAL:pay.tx", "it belongs to user pay"},
		{"shop", "READ", "Group:LITERAL:pay.eu", "it belongs to user pay"},
		{"shop", "DELETE", "Group:LITERAL:app", `acls: [{allow: [Delete], groups: ["app"]}]`},
		{"job-connect", "READ", "Topic:LITERAL:orders", "weir derives"},
		{"CN=x,OU=y", "READ", "Topic:LITERAL:orders", "not declared"},
	} {
		got := "nothing"
		if all, _ := summarize(message(c.user, c.operation, c.resource)); len(all) == 1 {
			got = all[0].String() + " " + all[0].Grant + all[0].Reason
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s %s %q: got %s, want %s", c.user, c.operation, c.resource, got, c.want)
		}
	}
}

func TestSummarize_OneUserDoesNotHideOthers(t *testing.T) {
	messages := []string{message("job-connect", "READ", "Topic:LITERAL:orders")}
	for i := range 200 {
		messages = append(messages, message("shop", "READ", fmt.Sprint("Group:LITERAL:", i/2)))
	}
	all, omitted := summarize(messages...)
	if len(all) != maxPerUser+1 || omitted != 100-maxPerUser || all[0].Count != 2 || all[maxPerUser].User != "job-connect" {
		t.Errorf("got %v and %d more", all, omitted)
	}
}

func FuzzSummarize(f *testing.F) {
	f.Add(message("shop", "READ", "Group:LITERAL:a"))
	f.Add(message("shop", "READ", "Group:LITERAL:\x1b]0;a\a*"))
	f.Fuzz(func(t *testing.T, line string) {
		all, _ := summarize(line)
		for _, d := range all {
			if text := d.String() + d.Grant + d.Reason; strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
				t.Errorf("unprintable: %q", text)
			}
			var keys map[string][]any
			if err := yaml.Unmarshal([]byte(d.Grant), &keys); err != nil || len(keys) > 1 || strings.Contains(d.Grant, "*") {
				t.Errorf("got the grant %s, %v; want one key without a pattern", d.Grant, err)
			}
		}
	})
}

func TestSummarize_RealLog_WithJVM(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	b, ctx := kafkatest.StartSecured(t), t.Context()
	acls := access.Permissions{Read: []string{"orders", "secret"}, Rules: []access.Rules{{Deny: []string{"Read"}, Topics: []string{"secret"}}}}.ACLs()
	for _, name := range []string{"orders", "secret"} {
		must(b.Admin.Create(ctx, kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: 1}))
	}
	login := adminapi.Login{User: "shop", Password: access.NewPassword(), Mechanism: access.SCRAM512, Authority: b.CA}
	must(b.Admin.ChangeRules(ctx, "User:shop", access.Batch{ACLs: acls}))
	must(b.Admin.SetPassword(ctx, "shop", access.Password{Mechanism: login.Mechanism, Text: login.Password}))
	must(rollout.Wait(ctx, time.Minute, func(ctx context.Context) error { return b.Admin.Access().LogIn(ctx, b.Passwords, login) }, nil))
	u, err := kafkatest.Connect(t, &net.Dialer{}, login, b.Passwords)
	must(err)
	forged := "a\n" + message("shop", "ALTER", "Cluster:LITERAL:kafka-cluster")
	if errs := []error{u.Write("orders"), u.Read("secret"), u.Transact("till"), u.Join("*", "orders"), u.Join(forged, "orders")}; slices.Contains(errs, nil) {
		t.Fatalf("got %v, want only denials", errs)
	}
	text, err := os.ReadFile(b.Log)
	must(err)
	log, err := readLog(t, string(text), 0)
	must(err)
	all, _ := Summarize(log.Entries, rulesOf("shop", acls), []inventory.User{{Name: "shop", ACLs: acls}})
	var got []string
	for _, d := range all {
		got = append(got, d.Name+" "+d.Grant+d.Reason)
	}
	slices.Sort(got)
	want := []string{"* the name", "kafka-cluster only an administrator", `orders write: ["orders"]`, "secret a deny ACL", `till acls: [{allow: [Describe], transactionalIds: ["till"]}]`}
	if !slices.EqualFunc(got, want, strings.HasPrefix) || log.Unreadable == 0 {
		t.Errorf("got %q and %d unreadable lines, want %q and the start of the forged entry; the log is\n%s", got, log.Unreadable, want, text)
	}
}
