package orphan

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
)

// broker runs scripts on this host, with its unit in the given state.
type broker struct{ name, state string }

func (b broker) Machine() string { return b.name }

func (b broker) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	cmd := exec.CommandContext(ctx, "sh", "-c", "systemctl() { echo "+b.state+"; }\n"+s.Text)
	cmd.Stdin = s.Stdin
	out, err := cmd.Output()
	return remote.Result{Stdout: out}, err
}

func stoppedBrokers() []remote.Runner {
	return []remote.Runner{broker{"m1", "inactive"}, broker{"m2", "failed"}}
}

const batchSize = 70

// batches returns n batches of ten records each.
func batches(first, n int) (data []byte) {
	for i := range n {
		batch := make([]byte, batchSize)
		binary.BigEndian.PutUint64(batch, uint64(first+10*i))
		binary.BigEndian.PutUint32(batch[8:], batchSize-12)
		batch[16] = 2
		binary.BigEndian.PutUint32(batch[23:], 9)
		data = append(data, batch...)
	}
	return data
}

func writeFiles(t *testing.T, dir string, files map[string][]byte) {
	t.Helper()
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, data := range files {
		if err := os.WriteFile(filepath.Join(dir, name), data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReadEnds_RealShell(t *testing.T) {
	const first, second = "00000000000000000000", "00000000005000000000"
	log, zeros := batches(0, 5), make([]byte, 100)
	index := slices.Concat([]byte{0, 0, 0, 19, 0, 0, 0, batchSize, 0, 0, 0, 49, 0, 0, 1, 4*batchSize - 256}, zeros[:16])
	const epochs = "0\n3\n0 0\n4 30\n7 50\n"
	// A message of Kafka 0.8 has 26 bytes without a key and a value.
	oldMessage := slices.Concat([]byte{0, 0, 0, 0, 0, 0, 0, 6, 0, 0, 0, 14}, zeros[:14])
	for name, c := range map[string]struct {
		files map[string][]byte
		want  logEnd
	}{
		"indexed":           {map[string][]byte{first + ".log": log, first + ".index": index}, logEnd{50, 4, 7}},
		"without an index":  {map[string][]byte{first + ".log": log}, logEnd{50, 4, 7}},
		"a torn batch":      {map[string][]byte{first + ".log": log[:330], first + ".index": index}, logEnd{40, 4, 7}},
		"a lost tail":       {map[string][]byte{first + ".log": log[:220], first + ".index": index}, logEnd{30, 0, 7}},
		"preallocated":      {map[string][]byte{first + ".log": slices.Concat(log, zeros)}, logEnd{50, 4, 7}},
		"an empty segment":  {map[string][]byte{first + ".log": log[:140], second + ".log": nil}, logEnd{20, 0, 7}},
		"all expired":       {map[string][]byte{second + ".log": nil}, logEnd{5_000_000_000, 7, 7}},
		"large offsets":     {map[string][]byte{second + ".log": batches(5_000_000_000, 2)}, logEnd{5_000_000_020, 7, 7}},
		"the format of 0.8": {map[string][]byte{first + ".log": oldMessage}, logEnd{7, 0, 7}},
		"a tail of zeros": {
			map[string][]byte{first + ".log": slices.Concat(log[:210], zeros, zeros), first + ".index": index},
			logEnd{30, 0, 7},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := replica{dir: filepath.Join(t.TempDir(), "a b-0")}
			c.files["leader-epoch-checkpoint"] = []byte(epochs)
			writeFiles(t, r.dir, c.files)
			got, err := readEndsOn(t.Context(), broker{"m1", "inactive"}, []replica{r})
			if err != nil || got[r] != c.want {
				t.Errorf("got %+v and %v, want %+v", got[r], err, c.want)
			}
		})
	}
}

func TestRecovery_RestoresLostEnsemble(t *testing.T) {
	dir := t.TempDir()
	// The first broker was the last leader, but has lost the end of its log.
	writeFiles(t, dir+"/1/a.b-0", map[string][]byte{"0.log": batches(0, 2), "leader-epoch-checkpoint": []byte("0\n2\n3 0\n8 20\n")})
	writeFiles(t, dir+"/2/a.b-0", map[string][]byte{"0.log": batches(0, 3), "leader-epoch-checkpoint": []byte("0\n1\n3 0\n")})
	writeFiles(t, dir+"/1/__consumer_offsets-0", map[string][]byte{"0.log": nil})
	writeFiles(t, dir+"/2/gap-1", map[string][]byte{"0.log": nil})
	l, ensemble := listIn(t, dir, map[string]string{"/k/cluster/id": `{"id":"` + newID + `"}`})
	plan, err := l.plan(t.Context(), stoppedBrokers(), nil)
	if err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(plan.Skipped, []string{"gap"}) {
		t.Errorf("got %q skipped, want gap", plan.Skipped)
	}
	err = plan.Run(t.Context(), func(topic string, _ bool) {
		if !strings.Contains(ensemble.Get("/k/cluster/id"), newID) {
			t.Errorf("got the cluster id restored with topic %s, want it last", topic)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for znode, want := range map[string]string{
		"cluster/id":                            `{"id":"` + oldID + `","version":"1"}`,
		"brokers/topics/a.b":                    `{"version":3,"topic_id":"` + oldID + `","partitions":{"0":[1,2]}}`,
		"brokers/topics/a.b/partitions/0/state": `"leader_epoch":9,"leader":2,"isr":[2]}`,
		"config/topics/a.b":                     `{"cleanup.policy":"delete","retention.bytes":"-1","retention.ms":"-1"}`,
		"config/topics/__consumer_offsets":      `"cleanup.policy":"compact"`,
		"latest_producer_id_block":              `"block_end":"1`,
	} {
		if got := ensemble.Get("/k/" + znode); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", znode, got, want)
		}
	}
	again, err := l.plan(t.Context(), stoppedBrokers(), nil)
	if err != nil || again.Loss != nil || len(again.Topics) > 0 {
		t.Errorf("got the second plan %+v and %v, want an empty one", again, err)
	}
}

func TestRecovery_UsesDeclaredSettingsThatKeepRecords(t *testing.T) {
	l, _ := listIn(t, t.TempDir(), nil)
	plan, err := l.plan(t.Context(), stoppedBrokers(), nil)
	if err != nil {
		t.Fatal(err)
	}
	plan.Declare("a.b", map[string]string{"cleanup.policy": "compact,delete", "retention.ms": "5", "segment.ms": "9"})
	const want = "map[cleanup.policy:delete retention.bytes:-1 retention.ms:-1 segment.ms:9]"
	if got := fmt.Sprint(plan.Topics[0].Config); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	plan.Compact("a.b")
	if got := plan.Topics[0].Config["cleanup.policy"]; got != "compact" {
		t.Errorf("got the policy %s, want compact", got)
	}
}

func TestRecovery_KeepsSurvivingSettings(t *testing.T) {
	const settings = `{"version":1,"config":{"retention.ms":"5"}}`
	l, ensemble := listIn(t, t.TempDir(), map[string]string{
		"/k/cluster/id": `{"id":"` + oldID + `"}`, "/k/config/topics/a.b": settings,
	})
	plan, err := l.plan(t.Context(), stoppedBrokers(), []string{"a.b"})
	if err != nil {
		t.Fatal(err)
	}
	done := ""
	err = plan.Run(t.Context(), func(topic string, kept bool) { done += fmt.Sprint(topic, " ", kept) })
	if got := ensemble.Get("/k/config/topics/a.b"); err != nil || got != settings || done != "a.b true" {
		t.Errorf("got the settings %s, %q and %v, want them unchanged", got, done, err)
	}
}

func TestRecovery_Refusals(t *testing.T) {
	lost := map[string]string{"/k/cluster/id": `{"id":"` + newID + `"}`}
	for name, c := range map[string]struct {
		znodes map[string]string
		names  []string
		state  string
		want   string
	}{
		"a broker in a crash loop": {lost, nil, "activating", "exit status 1"},
		"only some topics":         {lost, []string{"a.b"}, "inactive", "has lost its data"},
		"no cluster id":            {nil, []string{"a.b"}, "inactive", "has no cluster id"},
		"another cluster's ensemble": {
			map[string]string{"/k/cluster/id": lost["/k/cluster/id"], "/k/brokers/topics/theirs": "{}"},
			nil, "inactive", "belongs to another cluster",
		},
		"an intact topic": {
			map[string]string{"/k/cluster/id": `{"id":"` + oldID + `"}`}, []string{"a.b-0"}, "inactive", "is in ZooKeeper",
		},
	} {
		t.Run(name, func(t *testing.T) {
			l, _ := listIn(t, t.TempDir(), c.znodes)
			_, err := l.plan(t.Context(), []remote.Runner{broker{"m1", "inactive"}, broker{"m2", c.state}}, c.names)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}
