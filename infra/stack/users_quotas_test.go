package stack_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/infra/stack/export"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/survey"
	"weir/provision/kafka/access"
)

func TestDefaultQuotas_ApplyOnlyToDeclaredUsers(t *testing.T) {
	const cluster = `{"machines": [{"name": "a", "address": "10.0.0.1"}], "ssh": {"agent": true, "insecureIgnoreHostKey": true},
"kafka": {"version": "4.4.0", "mode": "kraft", "tls": {}, "security": {}}, "connect": {}, "monitoring": {}, "topics": [{"name": "t"}],
"backups": [{"name": "main", "topics": ["t"], "to": "/backups"}],
"defaultQuotas": {"producer_byte_rate": 10, "consumer_byte_rate": 20}, "users": {"new": {}, "big": {"quotas": {"producer_byte_rate": 99}}}}`
	d := clusterRun{children: map[string]pulumi.MockResourceArgs{}}
	err := pulumi.RunErr(stack.ProgramIn(t.TempDir()), pulumi.WithMocks("weir", "test", &d), func(info *pulumi.RunInfo) {
		info.Config, info.DryRun = map[string]string{"weir:cluster": cluster}, true
	})
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for key, child := range d.children {
		if name, isUser := strings.CutPrefix(key, "weir:index:User "); isUser {
			got[name] = fmt.Sprint(child.Inputs.Mappable()["quotas"])
		}
	}
	want := map[string]string{
		"new": "map[consumer_byte_rate:20 producer_byte_rate:10]", "big": "map[consumer_byte_rate:20 producer_byte_rate:99]",
		"job-backup-main": "<nil>", "job-connect": "<nil>", "job-exporter": "<nil>",
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v\nwant %v", got, want)
	}
}

func TestDefaultQuotas_Validation(t *testing.T) {
	for _, c := range []struct{ file, quotas, want string }{
		{strings.Replace(parsetest.SecuredFile, ", security: {}", "", 1), "request_percentage: 50", "defaultQuotas: requires kafka.security"},
		{parsetest.SecuredFile, "producer_bytes_rate: 1", "did you mean producer_byte_rate?"},
		{parsetest.SecuredFile, "producer_byte_rate: 0", "must be greater than 0"},
		{parsetest.SecuredFile, "producer_byte_rate: 1.5", "must be a whole number"},
	} {
		_, err := parse.File(parsetest.Source("prod"), []byte(c.file+"    defaultQuotas: {"+c.quotas+"}\n"))
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", c.quotas, err, c.want)
		}
	}
}

func TestDefaultQuotas_ExportNamesNewLimits(t *testing.T) {
	c := parsetest.Offline(t, parsetest.SecuredFile+"    defaultQuotas: {request_percentage: 50}\n")
	got, err := export.Undeclared(c, export.Existing{Passwords: map[string][]string{"shop": access.Mechanisms()}})
	if want := "defaultQuotas to user shop"; err != nil || !strings.Contains(fmt.Sprint(got.Notes), want) {
		t.Errorf("got %q, %v; want %s", got.Notes, err, want)
	}
}

func TestDefaultQuotas_Recover(t *testing.T) {
	const shared = "a: {quotas: {request_percentage: 50}}, b: {quotas: {request_percentage: 50}}"
	for _, c := range []struct{ name, users, want string }{
		{"shared", shared + ", c: {quotas: {request_percentage: 90}}", "map[request_percentage:50] map[] map[request_percentage:90]"},
		{"one user is unlimited", shared + ", c: {}", "map[] map[request_percentage:50] map[]"},
		{"single user", "a: {quotas: {request_percentage: 50}}", "map[] map[request_percentage:50] map[]"},
	} {
		r := survey.Recovered{Config: parsetest.Offline(t, parsetest.SecuredFile+"    users: {"+c.users+"}\n")}
		export.Simplify(&r, nil)
		if got := fmt.Sprint(r.Config.DefaultQuotas, r.Config.Users["a"].Quotas, r.Config.Users["c"].Quotas); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
