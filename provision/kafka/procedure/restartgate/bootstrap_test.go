package restartgate

import (
	"encoding/base64"
	"os"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka/kafkatest"
	"weir/provision/remote/remotetest"
	"weir/testenv/golden"
)

// bootstrapOf returns the script output for bootstrap metadata written by the given Kafka version.
func bootstrapOf(t *testing.T, version string) string {
	t.Helper()
	file, err := os.ReadFile("testdata/bootstrap/" + version + ".checkpoint")
	if err != nil {
		t.Fatal(err)
	}
	return "bootstrap\t/var/lib/weir/kafka\t" + base64.StdEncoding.EncodeToString(file) + "\n"
}

func TestPrepare_FormatsJoiningNodeWithFinalizedLevels(t *testing.T) {
	for version, want := range map[string]string{
		"3.9.2": "--no-initial-controllers --feature=metadata.version=21",
		"4.3.2": "--no-initial-controllers --feature=eligible.leader.replicas.version=0 --feature=group.version=0 --feature=metadata.version=21 --feature=share.version=0",
	} {
		r, machines := newFakeRoll(t, holdsMetadata, holdsMetadata, holdsNothing)
		r.Admin = kafkatest.WithMetadataVersion(t, version, 21, nil)
		if err := r.Prepare(t.Context(), []string{"m3"}); err != nil {
			t.Fatal(err)
		}
		if got := formats(machines)["m3"]; !strings.Contains(got, want) {
			t.Errorf("Kafka %s: want %q in\n%s", version, want, got)
		}
	}
}

func TestPrepare_ReplacesBootstrapMetadataOnDowngrade(t *testing.T) {
	for _, c := range []struct {
		name, was, to string
		reachable     bool
		replaced      []string
		refused       string
	}{
		{"from 4.3.2", "4.3.2", "3.9.2", true, []string{"m3"}, ""},
		{"from 4.4.0", "4.4.0", "3.9.2", true, []string{"m3"}, ""},
		{"from 4.4.0 to 4.3.2", "4.4.0", "4.3.2", true, []string{"m3"}, ""},
		{"same version", "4.3.2", "4.3.2", true, nil, ""},
		{"upgrade", "4.3.2", "4.4.0", true, nil, ""},
		{"no broker responds", "4.4.0", "3.9.2", false, nil, "machine m3 was formatted with metadata.version 33, which Kafka 3.9.2 does not support"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, machines := newFakeRoll(t, holdsMetadata, holdsMetadata, holdsMetadata+bootstrapOf(t, c.was))
			r.Admin = kafkatest.RefusingAdmin(t, c.to)
			if c.reachable {
				r.Admin = kafkatest.WithMetadataVersion(t, c.to, 21, nil)
			}
			for _, m := range machines {
				m.On(remotetest.Step("replace the bootstrap metadata"), remotetest.Stdout(""))
			}
			err := r.Prepare(t.Context(), []string{"m1"}) // m1 is the first machine to stop
			var replaced []string
			for name, m := range machines {
				for _, s := range m.Scripts() {
					if s.Step == "replace the bootstrap metadata" {
						replaced = append(replaced, name)
						golden.Compare(t, "kraft/bootstrap-to-"+c.to+".sh", s.Text)
					}
				}
			}
			if !slices.Equal(replaced, c.replaced) || (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
				t.Errorf("replaced on %v, %v; want %v, %q", replaced, err, c.replaced, c.refused)
			}
		})
	}
}
