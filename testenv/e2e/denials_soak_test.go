//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka/kafkatest"
	"weir/testenv"
)

const denialsConfig = `config:
  weir:cluster:
    machines: [{name: one, address: 172.30.191.11, container: true}]
    containers: {subnet: 172.30.191.0/24}
    kafka:
      mode: kraft
      version: 4.4.0
      heap: 384m
      jvmOptions: "-XX:+UseSerialGC -XX:TieredStopAtLevel=1"
      config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1}
      tls: {}
      security: {}
    topics: [{name: orders}]
    backups: [{name: main, topics: [orders], to: /srv/backup}]
    %s
    users:
      admin: {authentication: mtls, acls: [{allow: [All], cluster: true}], quotas: {producer_byte_rate: 5000000}}
      shop:
        read: [orders]
%s`

func TestUsers_DenialsQuotasAndExport_Soak(t *testing.T) {
	const defaults = "defaultQuotas: {producer_byte_rate: 1000000}"
	p, stack := newTestProject(t), stackName+"-denials"
	t.Cleanup(func() {
		if _, err := testenv.Sweep(cleanupContext(t), stack); err != nil {
			t.Error(err)
		}
	})
	ops := func(t *testing.T, code int, line string) string {
		t.Helper()
		start := time.Now()
		r, err := p.ops(t.Context(), append(strings.Fields(line), "--stack", stack)...)
		t.Logf("ops %s took %v:\n%s", line, time.Since(start).Round(time.Second), r.all())
		if err != nil || r.code != code {
			t.Errorf("ops %s: got exit code %d and error %v, want %d", line, r.code, err, code)
		}
		return r.all()
	}
	must := func(t *testing.T, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	up := func(t *testing.T, quotas, shop string) {
		t.Helper()
		must(t, p.write(stack, fmt.Sprintf(denialsConfig, quotas, shop)))
		ops(t, 0, "up --yes --no-verify")
	}
	up(t, defaults, "")

	granted := ""
	t.Run("denials", func(t *testing.T) {
		shop, err := kafkatest.Connect(t, &net.Dialer{}, p.forStack(stack).login(t, "shop"), "172.30.191.11:9096")
		must(t, err)
		if err := shop.Write("orders"); !errors.Is(err, sarama.ErrTopicAuthorizationFailed) {
			t.Fatalf("write: got %v, want a denial", err)
		}
		for _, group := range []string{"till", "*", "\x1b[2J]}"} {
			if err := shop.Join(group, "orders"); !errors.Is(err, sarama.ErrGroupAuthorizationFailed) {
				t.Fatalf("join %q: got %v, want a denial", group, err)
			}
		}
		out := ops(t, 0, "doctor")
		wantAll(t, out, "shop was denied Write on topic orders", `group "*"`, "clients were denied")
		wantNone(t, out, "\x1b", "job-backup-main was denied")
		granted = strings.Join(regexp.MustCompile(`(?m)^ {8}\w+: \[.*\n`).FindAllString(out, -1), "")
		if want := "        acls: [{allow: [Describe], groups: [\"till\"]}]\n        write: [\"orders\"]\n"; granted != want {
			t.Errorf("got the lines\n%swant\n%s", granted, want)
		}
		up(t, defaults, granted)
		must(t, shop.Write("orders"))
		ops(t, 0, "config set loggers all kafka.authorizer.logger=WARN --yes")
		out = ops(t, 0, "doctor")
		wantAll(t, out, "kafka.authorizer.logger is at WARN")
		wantNone(t, out, "topic orders", `"till"`, " till ")
		ops(t, 0, "config set loggers all kafka.authorizer.logger=INFO --yes")
	})

	t.Run("export", func(t *testing.T) {
		for _, topic := range []string{"app-counts-changelog", "app-words-repartition", "app-input"} {
			ops(t, 0, "topic create "+topic+" --partitions 1 --yes")
		}
		// The first request for a coordinator creates the offsets topic.
		eventually(t, "the group exists", func() bool {
			r, err := p.ops(t.Context(), "group", "reset", "app", "--topic", "app-words-repartition", "--to-earliest", "--yes", "--stack", stack)
			return err == nil && r.code == 0
		})
		wantAll(t, ops(t, 0, "stack export app.yaml --prefix app-"), "application app: app-counts-changelog, app-words-repartition", "wrote 1 topic ")
		text, err := os.ReadFile(filepath.Join(p.dir, "app.yaml"))
		must(t, err)
		wantNone(t, string(text), "changelog", "repartition")
		must(t, p.write(stack, fmt.Sprintf(denialsConfig, defaults, granted)))
	})

	t.Run("default quotas", func(t *testing.T) {
		config := sarama.NewConfig()
		config.Version, config.Net.TLS.Enable, config.Net.TLS.Config = sarama.V3_6_0_0, true, userTLSConfig(t, p.forStack(stack).ca(t), "admin", time.Now())
		admin, err := sarama.NewClusterAdmin([]string{"172.30.191.11:9094"}, config)
		must(t, err)
		defer admin.Close()
		await := func(want string) {
			t.Helper()
			eventually(t, "the quotas are "+want, func() bool {
				entries, err := admin.DescribeClientQuotas(nil, false)
				got := map[string]int{}
				for _, e := range entries {
					got["user "+e.Entity[0].Name] = int(e.Values["producer_byte_rate"])
				}
				return err == nil && fmt.Sprint(got) == want
			})
		}
		await("map[user admin:5000000 user shop:1000000]")
		for _, entity := range []sarama.QuotaEntityComponent{{MatchType: sarama.QuotaMatchDefault}, {MatchType: sarama.QuotaMatchExact, Name: "shop"}} {
			entity.EntityType = sarama.QuotaEntityUser
			must(t, admin.AlterClientQuotas([]sarama.QuotaEntityComponent{entity}, sarama.ClientQuotasOp{Key: "producer_byte_rate", Value: 9000000}, false))
		}
		await("map[user :9000000 user admin:5000000 user shop:9000000]")
		wantAll(t, ops(t, 10, "drift"), "producer_byte_rate=1000000", "default user")
		ops(t, 0, "repair --yes")
		await("map[user :9000000 user admin:5000000 user shop:1000000]")
		wantNone(t, ops(t, 0, "quota delete --dry-run"), "shop", "admin")
		up(t, "", granted)
		await("map[user :9000000 user admin:5000000]")
	})
}
