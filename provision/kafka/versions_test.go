package kafka_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/configdef"
	"weir/provision/release"
)

func TestLookUp_AcceptsAnyPatchRelease(t *testing.T) {
	for name, series := range map[string]string{
		"0.8.2.1": "0.8.2.1", "3.9.0": "3.9", "4.0.2": "4.0", "4.4.17": "4.4",
		"": "", "4.4": "", "4.4.x": "", "4.4.01": "", "4.4.0.0": "", "4.4.1-rc1": "", "4.4.1\n": "", "3.8.1": "", "4.5.0": "", "0.8.2": "", "0.8.2.2": "",
	} {
		if v, ok := kafka.LookUp(name); ok != (series != "") || v.Series != series || ok && v.Name != name {
			t.Errorf("%q: got %q in series %q, %t; want series %q", name, v.Name, v.Series, ok, series)
		}
	}
}

func TestAllSeries_HaveLocksAndTables(t *testing.T) {
	all := kafka.AllSeries()
	if newest := all[len(all)-1].Name; newest != kafka.Newest {
		t.Errorf("the newest built-in version is %s, but Newest is %s", newest, kafka.Newest)
	}
	for _, v := range all {
		l, err := kafka.Release(v.Name)
		if err != nil {
			t.Fatal(err)
		}
		for _, root := range v.Coordinates().Roots {
			if !slices.ContainsFunc(l.Items, func(i release.Item) bool { return i.Maven == root }) {
				t.Errorf("the lock file of %s lacks %s", v.Name, root)
			}
		}
		if found := kafka.VersionIn(l); found != v.Name {
			t.Errorf("the release of %s contains Kafka %q", v.Name, found)
		}
		if !configdef.Of(v.Name).Defines(configdef.Topic, "retention.ms") || v.Runs(kafka.KRaft) && v.Levels[kafka.MetadataVersion].Max == 0 {
			t.Errorf("series %s has no settings or no feature levels", v.Series)
		}
	}
}

// A changed digest restarts every broker that runs the release. The tools in bin are not part of it.
func TestRelease_KeepsItsDigest(t *testing.T) {
	for version, want := range map[string]string{
		"0.8.2.1": "7bef8c70871f", "3.9.2": "59bdddfee0e2", "4.0.2": "718fbeef3484", "4.1.2": "1e2cc9ecc2ba",
		"4.2.2": "5347c10ce06f", "4.3.2": "300be73f284c", "4.4.0": "a2de5e31822a",
	} {
		l, err := kafka.Release(version)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := l.Digest(); err != nil || !strings.HasPrefix(got, want) {
			t.Errorf("Kafka %s: got digest %.12s, %v; want %s", version, got, err, want)
		}
	}
}

func TestReleaseIn_AsksForMissingLock(t *testing.T) {
	_, err := kafka.ReleaseIn(t.TempDir(), "4.4.9")
	unlocked, ok := errors.AsType[*release.UnlockedError](err)
	if !ok || unlocked.Coordinates.File() != "locks/kafka-4.4.9.yaml" || unlocked.Coordinates.Roots[0] != "org.apache.kafka:kafka_2.13:4.4.9" {
		t.Errorf("got %v, want an UnlockedError for the server's artifact", err)
	}
}

func TestOperation_ExplainsRequirements(t *testing.T) {
	op := kafka.Operation{Name: "frob", Needs: kafka.CordonedLogDirs, Levels: map[string]int16{kafka.MetadataVersion: 30}}
	for _, c := range []struct {
		err  error
		want string
	}{
		{op.Check(kafka.VersionOrDefault("4.3.9")), ""},
		{op.Check(kafka.VersionOrDefault("4.2.2")), "cannot frob with Kafka 4.2.2: that requires Kafka 4.3 or later\nhint: "},
		{kafka.Operation{Name: "frob", Needs: kafka.ZooKeeperMode}.Check(kafka.VersionOrDefault("4.0.0")), "requires Kafka 0.8.2.1, 3.9.x\n"},
		{op.CheckLevels(map[string]int16{kafka.MetadataVersion: 30}), ""},
		{op.CheckLevels(map[string]int16{kafka.MetadataVersion: 27}), "cannot frob: that requires metadata.version 30, but the cluster is at 27\nhint: "},
		{kafka.RecoverQuorum.CheckLevels(nil), "convert the static quorum"},
	} {
		if (c.err == nil) != (c.want == "") || c.err != nil && !strings.Contains(c.err.Error(), c.want) {
			t.Errorf("got %v, want %q", c.err, c.want)
		}
	}
}

// The directory has the declared version in its name, although the archive contained another one.
func TestVersionFunctions_ReadTheJarName(t *testing.T) {
	libs := filepath.Join(t.TempDir(), "kafka-4.4.0-0123456789ab", "libs")
	jar := filepath.Join(libs, "kafka_2.13-4.1.2.jar")
	if err := errors.Join(os.MkdirAll(libs, 0o755), os.WriteFile(jar, nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	open, err := os.Open(jar)
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	for call, want := range map[string]string{
		`installed_version "$1"`:                       "4.1.2\n",
		`installed_version /nowhere`:                   "",
		`running_version ` + strconv.Itoa(os.Getpid()): "4.1.2\n", // has the jar open
		`running_version $$`:                           "4.1.2\n", // has only the class path
		`running_version 0`:                            "",
	} {
		out, err := exec.Command("sh", "-c", kafka.VersionFunctions+call+"; true", "sh", libs, "/plugins/a.jar:"+libs+"/*").CombinedOutput()
		if err != nil || string(out) != want {
			t.Errorf("%s: got %q, %v; want %q", call, out, err, want)
		}
	}
}
