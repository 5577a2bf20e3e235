package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/testenv"
	"weir/testenv/golden"
)

// fakeCluster returns a cluster of machines that do not exist.
func fakeCluster() cluster {
	c := cluster{digest: strings.Repeat("ab", 32), retention: 24, jvmOptions: quickStart}
	for i, name := range []string{"weir-1", "weir-2", "weir-3"} {
		c.machines = append(c.machines, testenv.Machine{
			Name: name, Address: "192.0.2.1" + string(rune('1'+i)), HostKey: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ4nUs6ZgHXlvdOAtmVyRvUO3cMEKS0YMIj1Mo1hjwGx",
			PrivateKeyFile: "/keys/id", KnownHosts: "/keys/known_hosts",
		})
	}
	return c
}

// The cluster that both tools are checked against must match the one that weir declares for the stack file used
// by `ops up`.
func TestConfig_MatchesComparedCluster(t *testing.T) {
	key := filepath.Join(t.TempDir(), "id")
	if err := os.WriteFile(key, []byte("a key"), 0o600); err != nil {
		t.Fatal(err)
	}
	c := fakeCluster()
	for i := range c.machines {
		c.machines[i].PrivateKeyFile = key
	}
	golden.File(t, "testdata/config.yaml", strings.ReplaceAll(c.config(), key, "/keys/id"))
	_, section, _ := strings.Cut(c.config(), "  weir:cluster:\n")
	cfg, err := parse.Cluster(config.Source{
		Stack: "bench", Root: t.TempDir(), Cluster: []byte(section),
		Exists: func(path string) bool { _, err := os.Stat(path); return err == nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	for by, mode := range map[metadataMode]string{modeZooKeeper: "", modeDualWrite: "kraft", modeKRaft: "kraft"} {
		_, section, _ := strings.Cut(c.configFor(by), "  weir:cluster:\n")
		is, err := parse.Cluster(config.Source{
			Stack: "bench", Root: t.TempDir(), Cluster: []byte(section),
			Exists: func(path string) bool { _, err := os.Stat(path); return err == nil },
		})
		if err != nil || is.Kafka.Mode != mode || (is.ZooKeeper != nil) != (by < modeKRaft) {
			t.Errorf("ruled by %d: got mode %q with ZooKeeper %t, error %v", by, is.Kafka.Mode, is.ZooKeeper != nil, err)
		}
	}
	for mode, version := range map[kafka.Mode]string{kafka.KRaft: kafka.Newest, kafka.ZooKeeper: kafka.DefaultVersion} {
		r := roll{site: &site{cluster: c}, version: version, mode: mode, installed: setup{settings: kafkaDefaults}}
		_, section, _ := strings.Cut(r.stackFile(), "  weir:cluster:\n")
		is, err := parse.Cluster(config.Source{
			Stack: "bench", Root: t.TempDir(), Cluster: []byte(section), Exists: func(string) bool { return true },
		})
		if err != nil {
			t.Fatal(err)
		}
		if k := is.Kafka; k.Version != version || (is.ZooKeeper == nil) != (mode == kafka.KRaft) || k.Config["replica.fetch.backoff.ms"] == "" {
			t.Errorf("rolling restart of Kafka %s: got %+v with ZooKeeper %t", version, k, is.ZooKeeper != nil)
		}
	}
	if got := cfg.Kafka.Config; got[retentionKey] != "24" || len(cfg.Machines) != 3 || len(cfg.Topics) != 1 || len(cfg.Jobs) != 0 {
		t.Errorf("got %+v, want three machines, one topic, no jobs, and %s of 24", cfg, retentionKey)
	}
}

func TestRoll_ChangesOneLineOfOneFile(t *testing.T) {
	c := fakeCluster()
	before, err := c.components()
	if err != nil {
		t.Fatal(err)
	}
	c.retention++
	after, err := c.components()
	if err != nil {
		t.Fatal(err)
	}
	var changed []string
	for i := range before {
		was, is := before[i]["weir-2"].State.AllFiles(), after[i]["weir-2"].State.AllFiles()
		for n := range was {
			if was[n].Content != is[n].Content {
				changed = append(changed, was[n].Path+":\n"+difference(was[n].Content, is[n].Content))
			}
		}
	}
	want := "/etc/weir/kafka/server.properties:\n- offsets.retention.minutes=24\n+ offsets.retention.minutes=25\n"
	if got := strings.Join(changed, ""); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFingerprintScript_CoversAllDeclaredFiles(t *testing.T) {
	all, err := fakeCluster().components()
	if err != nil {
		t.Fatal(err)
	}
	var states []machine.State
	for _, targets := range all {
		states = append(states, targets["weir-1"].State)
	}
	script := fingerprintScript(states)
	for _, s := range states {
		for _, f := range s.AllFiles() {
			if !strings.Contains(script, f.Path) {
				t.Errorf("%s is not looked at", f.Path)
			}
		}
	}
	if !strings.Contains(script, kafka.Unit) {
		t.Errorf("%s is not looked at", kafka.Unit)
	}
}
