//go:build soak

package topics

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"weir/provision/inventory"
	"weir/provision/message/hint"
	"weir/provision/remote/remotetest"
)

func TestRetention_UsesClusterTime_Soak(t *testing.T) {
	b := startRealBroker(t)
	t.Run("slow workstation", b.testSlowWorkstation)
	t.Run("fast workstation", b.testFastWorkstation)
	t.Run("import of old records", b.testOldImport)
	t.Run("import without a time limit", b.testUnlimitedImport)
}

// withInventory returns the same broker with an edited inventory.
func (b realBroker) withInventory(t *testing.T, edit func(*inventory.Cluster)) realBroker {
	text, err := os.ReadFile(b.inventory)
	noError(t, err)
	var c inventory.Cluster
	noError(t, json.Unmarshal(text, &c))
	edit(&c)
	text, err = json.Marshal(c)
	noError(t, err)
	b.inventory = filepath.Join(t.TempDir(), "inventory.json")
	noError(t, os.WriteFile(b.inventory, text, 0o600))
	return b
}

// withClock gives the broker a machine whose date command is ahead of this host's clock.
func (b realBroker) withClock(t *testing.T, hours int) realBroker {
	date, err := exec.LookPath("date")
	noError(t, err)
	dir := t.TempDir()
	script := fmt.Sprintf("#!/bin/sh\nexec %s -d '%d hours' \"$@\"\n", date, hours)
	noError(t, os.WriteFile(filepath.Join(dir, "date"), []byte(script), 0o700))
	server := remotetest.Start(t, remotetest.Config{Name: "m", Env: []string{"PATH=" + dir + ":" + os.Getenv("PATH")}})
	return b.withInventory(t, func(c *inventory.Cluster) { c.Machines[0].Host = server.Host() })
}

// load imports a record of each age on this host's clock, and returns the command's messages.
func (b realBroker) load(t *testing.T, args string, ages ...time.Duration) string {
	var lines strings.Builder
	for _, age := range ages {
		fmt.Fprintf(&lines, `{"value":"v","time":%d}`+"\n", time.Now().Add(-age).UnixMilli())
	}
	a, stderr := b.app(t)
	a.Console.In = strings.NewReader(lines.String())
	root := &cobra.Command{Use: "ops", SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(Commands(a)...)
	root.SetArgs(strings.Fields("console producer -f json " + args))
	if err := root.ExecuteContext(t.Context()); err != nil {
		fmt.Fprintln(stderr, "error:", hint.Message(err))
	}
	t.Logf("$ ops console producer %s\n%s", args, stderr)
	return stderr.String()
}

func (b realBroker) wantWritten(t *testing.T, topic string, want int64) {
	t.Helper()
	ends, err := b.admin.ListEndOffsets(t.Context(), topic)
	noError(t, err)
	var got int64
	ends.Each(func(end kadm.ListedOffset) { got += end.Offset })
	if got != want {
		t.Errorf("got %d records in %s, want %d", got, topic, want)
	}
}

func (b realBroker) testSlowWorkstation(t *testing.T) {
	const shorten = "topic alter aged --config retention.ms=3600000 --yes"
	b.createTopic(t, "aged", 1, nil)
	produce(t, b.client, "aged", 0, 10)
	ahead := b.withClock(t, 2)
	ahead.expect(t, shorten, "error: no changes were made", "expires up to 10 of 10 records")
	ahead.expect(t, "config set broker all log.retention.ms=3600000 --yes", "error: no changes were made")
	b.expect(t, shorten, "none expires yet") // without SSH, the controller's clock applies
	containsAll(t, ahead.load(t, "aged", 0), "error: 0 records acknowledged: line 1", "retention.ms=3600000")
	b.wantWritten(t, "aged", 10)
}

func (b realBroker) testFastWorkstation(t *testing.T) {
	const trim = "topic delete-records recent --yes-delete-data --before-time "
	b.createTopic(t, "recent", 1, nil)
	containsAll(t, b.load(t, "recent", 4*time.Hour, 150*time.Minute, 2*time.Hour), "3 records acknowledged")
	b.withClock(t, -2).expect(t, trim+"1h", "deleted 1 record of")
	b.expect(t, trim+"0s", "deleted 2 records of")
}

func (b realBroker) testOldImport(t *testing.T) {
	const month = 30 * 24 * time.Hour
	b.createTopic(t, "restored", 1, nil)
	containsAll(t, b.load(t, "restored", month, 0),
		"error: 0 records acknowledged: line 1", "--config retention.ms=-1", "--yes-delete-data")
	b.wantWritten(t, "restored", 0)
	containsAll(t, b.load(t, "restored", 0, month, 0), "error: 1 record acknowledged: line 2")
	b.wantWritten(t, "restored", 1)
	b.load(t, "restored --yes-delete-data", month)
	b.wantWritten(t, "restored", 2)
	b.withInventory(t, func(c *inventory.Cluster) { c.RequireConfirmation = new(false) }).load(t, "restored", month)
	b.wantWritten(t, "restored", 3)
}

func (b realBroker) testUnlimitedImport(t *testing.T) {
	for topic, setting := range map[string][2]string{
		"forever":   {"retention.ms", "-1"},
		"restamped": {"message.timestamp.type", "LogAppendTime"},
	} {
		b.createTopic(t, topic, 1, map[string]*string{setting[0]: &setting[1]})
		b.load(t, topic, 30*24*time.Hour)
		b.wantWritten(t, topic, 1)
	}
}
