package e2e

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// testCommands checks that ops commands, and Kafka's tools on a machine, work against a secured cluster without
// extra options.
func (c securedCluster) testCommands(t *testing.T) {
	wantAll(t, c.mustOps(t, 0, "status").stdout, "RESTART BY")
	for _, command := range []string{
		"drift", "topic create tried --yes", "topic alter tried --config retention.ms=3600000 --yes", "topic describe tried",
		"topic reassign tried --to 0,1 --replication-factor 2 --yes", "topic elect tried --yes", "config get topic tried", "config set topic tried max.message.bytes=2000000 --yes",
		"group list", "describe broker 0", "doctor", "stack inventory", "bench producer --records 1000 --yes",
	} {
		c.mustOps(t, 0, strings.Fields(command)...)
	}
	for _, way := range [][]string{nil, {"--jvm"}} {
		producer := c.command(t.Context(), append([]string{"console", "producer", "tried"}, way...)...)
		producer.Stdin = strings.NewReader("a record\n")
		if out, err := producer.CombinedOutput(); err != nil {
			t.Errorf("console producer %v: %v\n%s", way, err, out)
		}
	}
	r := c.mustOps(t, 0, "console", "consumer", "tried", "--from-beginning", "--count", "2", "--timeout", "20s", "--jvm")
	if got := strings.Count(r.stdout, "a record\n"); got != 2 {
		t.Errorf("got %d records, want 2:\n%s", got, r.all())
	}
	on(t, c.machines[0], "/opt/weir/kafka/current/bin/kafka-topics.sh --bootstrap-server 172.30.130.11:9091 --command-config /etc/weir/kafka/login.properties --list")
	c.mustOps(t, 0, "topic", "delete", "tried", "--yes")
}

// wantNoKeyLeaks checks that the private keys of the CA and a broker appear only in their key files, and not in
// run logs, state, a support bundle or the journal.
func (c securedCluster) wantNoKeyLeaks(t *testing.T) {
	bundle := t.TempDir()
	c.mustOps(t, 0, "support-bundle", "--no-verify", "--file", bundle+"/all.tar.gz")
	if out, err := exec.CommandContext(t.Context(), "tar", "-xzf", bundle+"/all.tar.gz", "-C", bundle).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.Remove(bundle + "/all.tar.gz"); err != nil {
		t.Fatal(err)
	}
	keys := map[string]string{
		"the authority's": strings.Split(c.ca(t).Key, "\n")[1],
		"a broker's":      strings.TrimSpace(on(t, c.machines[0], "sed -n 2p /etc/weir/kafka/broker-*.pem")),
	}
	searched := 0
	for _, root := range []string{c.dir, bundle} {
		err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() || entry.Name() == "authority.pem" {
				return err
			}
			text, err := os.ReadFile(path)
			searched++
			for whose, key := range keys {
				if strings.Contains(string(text), key) {
					t.Errorf("%s: got %s private key, want no key", path, whose)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if searched < 10 {
		t.Errorf("got %d files to search, want at least 10", searched)
	}
	for whose, key := range keys {
		on(t, c.machines[0], "! journalctl --no-pager | grep -qF '"+key+"' && ! ps -ewwo args | grep -v grep | grep -qF '"+key+"' # "+whose)
	}
}
