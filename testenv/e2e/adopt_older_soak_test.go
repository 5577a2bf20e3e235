//go:build soak

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"weir/provision/kafka"
	"weir/provision/release"
)

// olderTree returns an old Kafka release that weir can adopt but no longer installs, packaged with weir's start
// scripts, which are compatible with it. Its lock file is generated with:
//
//	go run ./provision/release/lockgen -name kafka -version 2.8.2 -o testenv/e2e/testdata/kafka-2.8.2.yaml org.apache.kafka:kafka_2.13:2.8.2 org.slf4j:slf4j-log4j12:1.7.30
//
// For 3.3.2, use slf4j-reload4j:1.7.36 instead.
func olderTree(t *testing.T, version string) release.Pack {
	t.Helper()
	file := "testdata/kafka-" + version + ".yaml"
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	lock, err := release.Parse(file, text)
	if err != nil {
		t.Fatal(err)
	}
	ours, err := kafka.Release(kafka.DefaultVersion)
	if err != nil {
		t.Fatal(err)
	}
	return packRelease(t, lock.With(slices.DeleteFunc(ours.Items, func(i release.Item) bool { return i.Text == "" })...))
}

// Apache's upgrade procedure has two rolling restarts: one to install the new software with the old
// inter-broker protocol, and one to raise the protocol version.
func TestAdopt_UpgradesOlderCluster_Soak(t *testing.T) {
	h := existingCluster{}.create(t, olderTree(t, "2.8.2"), 21, 22, 23)
	h.seedTopic(t, "kept", keptMessages)
	before := h.identity(t)
	l := startLoad(t, "meanwhile", h.brokers)

	p := newTestProject(t)
	r := p.mustOps(t, 0, slices.Concat([]string{"adopt", adoptStack, "--yes"}, h.flags(t))...)
	wantAll(t, r.stdout, "found Kafka 2.8.2", "Kafka is upgraded from 2.8.2 to 3.9.2 but keeps inter-broker protocol 2.8", "ZooKeeper is upgraded from 3.5.9 to 3.8.4", "is healthy")

	file := filepath.Join(p.dir, "Pulumi."+adoptStack+".yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	raised := regexp.MustCompile(`(?m)^ *inter\.broker\.protocol\.version: .*\n`).ReplaceAll(text, nil)
	if len(raised) == len(text) {
		t.Fatalf("the stack file does not keep the protocol:\n%s", text)
	}
	if err := os.WriteFile(file, raised, 0o600); err != nil {
		t.Fatal(err)
	}
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--yes").stdout, "is healthy")
	wantAll(t, p.mustOps(t, 0, "up", "--stack", adoptStack, "--no-verify").stdout, "no changes, checked in")

	l.finish(t)
	h.wantMessages(t, "kept", keptMessages)
	if after := h.identity(t); after != before {
		t.Errorf("ids were changed:\n%s", difference(before, after))
	}
}
