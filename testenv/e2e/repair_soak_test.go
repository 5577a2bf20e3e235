//go:build soak

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/kafka/security/certificate"
)

const (
	repairSections = `        broker.heartbeat.interval.ms: 500
      tls: {authority: ca.pem, sign: sh sign.sh}
      security: {}
    users: {shop: {read: [orders]}}
    include: [shop.yaml]
  weir:password.shop: {file: password.txt}
`
	repairTopics   = "topics: [{name: orders, partitions: 3, config: {retention.ms: 604800000}}]\n"
	repairPassword = "the-applied-password"
	repairRecords  = 300
)

// onCall is a secured cluster whose checkout has edits that would expire records and restart every broker.
type onCall struct{ *raftCluster }

func TestRepair_Soak(t *testing.T) {
	c := onCall{newRaftCluster(t)}
	step(t, "install and edit", c.installAndEdit)
	t.Run("changed inputs", c.refusesChangedInputs)
	t.Run("expiring certificates", c.renewsCertificates)
	t.Run("stopped broker and emergency setting", c.startsBroker)
	t.Run("modified file, wiped disk and a kill", c.rebuildsBroker)
	t.Run("recover", c.recoversAppliedFile)
	t.Run("unfinished update", c.refusesUnfinishedUpdate)
	t.Run("records", c.wantRecords)
}

func (c onCall) save(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func (c onCall) stackFile() string { return "Pulumi." + c.stack + ".yaml" }

func (c onCall) text(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(c.dir, c.stackFile()))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func (c onCall) repair(t *testing.T, code int, flags ...string) string {
	t.Helper()
	return c.run(t, code, append([]string{"repair", "--yes", "--no-verify"}, flags...)...).all()
}

func (c onCall) installAndEdit(t *testing.T) {
	for i, m := range c.machines {
		c.nodes = append(c.nodes, raftNode{m, i, kafka.Unit, "/var/lib/weir/kafka"})
	}
	c.signFor(t, certificate.Validity{NotBefore: time.Now().Add(-8 * time.Hour), NotAfter: time.Now().Add(3 * time.Hour)})
	c.save(t, "shop.yaml", repairTopics)
	c.save(t, "password.txt", repairPassword)
	c.declare(t, repairSections)
	c.run(t, 0, "up", "--yes", "--no-verify")
	producer := c.command(t.Context(), "console", "producer", "orders", "--stack", c.stack)
	producer.Stdin = strings.NewReader(strings.Repeat("record\n", repairRecords))
	if out, err := producer.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	c.signFor(t, certificate.Validity{NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(renewedPeriod)})
	c.save(t, "shop.yaml", "topics: [{name: orders, partitions: 3, config: {retention.ms: 1000}}, {name: unreviewed}]\n")
	c.save(t, c.stackFile(), strings.Replace(c.text(t), "heap: 320m", "heap: 352m", 1))
}

func (c onCall) refusesChangedInputs(t *testing.T) {
	other, err := certificate.NewCA("other", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	c.save(t, "ca.pem", other.Certificate)
	wantAll(t, c.repair(t, 1), "the CA in", "has changed since the last update")
	c.save(t, "ca.pem", c.ca.Certificate)
	c.save(t, "password.txt", "an-unapplied-password")
	wantAll(t, c.repair(t, 1), "User shop: the value of a secret reference has changed")
	c.save(t, "password.txt", repairPassword)
}

func (c onCall) renewsCertificates(t *testing.T) {
	before := c.pids(t)
	wantAll(t, c.run(t, 0, "doctor").all(), "renew it with", "--certificates")
	on(t, c.machines[0], "touch /etc/weir/kafka/notes")
	wantAll(t, c.repair(t, 10, "--certificates"), "were not renewed", "/etc/weir/kafka/notes")
	on(t, c.machines[0], "rm /etc/weir/kafka/notes")
	wantAll(t, c.repair(t, 0, "--certificates"), "unapplied edits (kafka.heap, topics[orders].config.retention.ms")
	for i, pid := range c.pids(t) {
		if pid == before[i] {
			t.Errorf("node %d has not loaded the certificate", i)
		}
		on(t, c.machines[i], fmt.Sprintf("openssl s_client -connect 172.30.140.%d:9096 </dev/null 2>/dev/null | openssl x509 -noout -checkend 864000", 11+i))
	}
}

func (c onCall) startsBroker(t *testing.T) {
	c.run(t, 0, "topic", "alter", "orders", "--config", "max.message.bytes=2000000", "--allow-declared", "--yes")
	on(t, c.machines[2], "systemctl stop "+kafka.Unit)
	before := c.pids(t)
	c.repair(t, 0, "--certificates")
	if after := c.pids(t); !slices.Equal(after, before) {
		t.Errorf("--certificates changed the processes from %q to %q", before, after)
	}
	wantAll(t, c.repair(t, 0), "1 changed", "orders: max.message.bytes=2000000", "--revert-topics")
	if after := c.pids(t); !slices.Equal(after[:2], before[:2]) || after[2] == before[2] {
		t.Errorf("the processes changed from %q to %q, want only the last one started", before, after)
	}
	wantAll(t, c.run(t, 0, "config", "get", "topic", "orders").stdout, "2000000", "604800000")
	wantAll(t, c.run(t, 10, "doctor").all(), "max.message.bytes=2000000", "--revert-topics")
	wantNone(t, c.run(t, 10, "repair", "--yes").all(), "this run did not repair it")
	c.repair(t, 0, "--revert-topics")
	wantNone(t, c.run(t, 0, "config", "get", "topic", "orders").stdout, "2000000")
}

// killAtFirstStart kills a command as soon as a node has a new process.
func (c onCall) killAtFirstStart(t *testing.T, command string) {
	t.Helper()
	before := c.pids(t)
	err := killOpsWhen(t, c.project, func(context.Context) bool {
		return !slices.EqualFunc(c.pids(t), before, func(pid, was string) bool { return pid == was || strings.TrimSpace(pid) == "0" })
	}, command, "--yes", "--no-verify", "--stack", c.stack)
	if err != nil {
		t.Fatal(err)
	}
}

func (c onCall) rebuildsBroker(t *testing.T) {
	on(t, c.machines[1], "systemctl stop "+kafka.Unit+"; find /var/lib/weir/kafka -mindepth 1 -delete; echo no.such.setting=1 >>/etc/weir/kafka/server.properties")
	edited, before := c.text(t), c.pids(t)
	defer c.save(t, c.stackFile(), edited)
	c.save(t, c.stackFile(), "<<<<<<< HEAD\n"+edited)
	c.killAtFirstStart(t, "repair")
	wantAll(t, c.repair(t, 1, "--certificates"), "may start services")
	wantAll(t, c.run(t, 0, "repair", "--yes").all(), "the stack file is missing or invalid", "is healthy")
	wantNone(t, on(t, c.machines[1], "cat /etc/weir/kafka/server.properties; systemctl cat "+kafka.Unit), "no.such.setting", "352m")
	if after := c.pids(t); after[0] != before[0] || after[2] != before[2] {
		t.Errorf("healthy brokers restarted: processes %q, were %q", after, before)
	}
}

func (c onCall) recoversAppliedFile(t *testing.T) {
	c.run(t, 0, "stack", "refresh")
	if err := os.Remove(filepath.Join(c.dir, c.stackFile())); err != nil {
		t.Fatal(err)
	}
	wantAll(t, c.repair(t, 0, "--dry-run"), "no changes")
	wantAll(t, c.run(t, 0, "stack", "recover").all(), "the last successful update")
	wantAll(t, c.text(t), "604800000", "password.txt")
	wantNone(t, c.text(t), "unreviewed", "352m", repairPassword)
}

// refusesUnfinishedUpdate also restarts every broker, which shows any damage that the repairs have left.
func (c onCall) refusesUnfinishedUpdate(t *testing.T) {
	c.save(t, c.stackFile(), strings.Replace(c.text(t), "heap: 320m", "heap: 352m", 1))
	c.killAtFirstStart(t, "up")
	wantAll(t, c.repair(t, 1), "a later update is unfinished", "ops up")
	c.run(t, 0, "up", "--yes", "--no-verify")
	out := c.repair(t, 0)
	wantAll(t, out, "no changes")
	wantNone(t, out, "unapplied")
}

func (c onCall) wantRecords(t *testing.T) {
	wantNone(t, c.run(t, 0, "topic", "list").stdout, "unreviewed")
	if got := strings.Count(c.mustOps(t, 0, "console", "consumer", "orders", "--from-beginning", "--to-end", "--stack", c.stack).stdout, "record\n"); got != repairRecords {
		t.Errorf("read %d records, want %d", got, repairRecords)
	}
}
