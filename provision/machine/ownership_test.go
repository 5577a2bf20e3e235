package machine

import (
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
)

// member returns the test broker's state plus a file inside its data directory, like the myid file of a
// ZooKeeper server.
func member() State {
	s := adopting()
	s.Files = append(s.Files, File{Path: "/var/lib/weir/kafka/myid", Owner: "weir-kafka", Group: "weir-kafka", Mode: 0o644, Content: "1\n"})
	return s
}

// adopted returns the observation of a machine after the data of the user fams has been adopted.
func adopted(t *testing.T) Observed {
	t.Helper()
	before := unadopted(member())
	delete(before.Manifests, "kafka")
	p := Diff("weir-1", member(), before)
	is := settled(member())
	for _, s := range p.Steps {
		if s.Kind == "manifest" {
			m, damage := parseManifest("kafka", []byte(s.manifest))
			if damage != nil {
				t.Fatalf("the manifest that was written is damaged: %v", damage)
			}
			is.Manifests["kafka"] = m
		}
	}
	if again := Diff("weir-1", member(), is); !again.Empty() || ManifestProblem(member(), is) != "" {
		t.Fatalf("after the take-over there is still to do: %q; the manifest's fault: %q", lines(again), ManifestProblem(member(), is))
	}
	return is
}

func TestRemoval_RestoresOwnerOfAdoptedData(t *testing.T) {
	const back, myid = "change data /var/lib/weir/kafka", "remove file /var/lib/weir/kafka/myid"
	for _, c := range []struct {
		name       string
		is         func(is *Observed)
		deleteData bool
		back       bool
	}{
		{"owner is restored", func(*Observed) {}, false, true},
		{"data is deleted", func(*Observed) {}, true, false},
		{"older manifest without a previous owner", func(is *Observed) {
			m := is.Manifests["kafka"]
			m.Formers = nil
			is.Manifests["kafka"] = m
		}, false, false},
		{"there is no manifest", func(is *Observed) { delete(is.Manifests, "kafka") }, false, false},
		{"owner already restored", func(is *Observed) {
			is.Directories["/var/lib/weir/kafka"] = Entry{Kind: "directory", Owner: "fams", Group: "fams", Mode: 0o755}
		}, false, false},
		{"directory is missing", func(is *Observed) { delete(is.Directories, "/var/lib/weir/kafka") }, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			is := adopted(t)
			c.is(&is)
			p, err := Removal("weir-1", member(), is, c.deleteData)
			if err != nil {
				t.Fatal(err)
			}
			got := lines(p)
			if slices.Contains(got, back) != c.back || slices.Contains(got, myid) {
				t.Errorf("got %q; want %q among them: %t, and never %q", got, back, c.back, myid)
			}
			if i, stop := slices.Index(got, back), slices.Index(got, "stop service weir-kafka.service"); c.back && i < stop {
				t.Errorf("got %q; want that the service has ended before its data goes", got)
			}
			if script := applyScript(p.Steps, nil); c.back && !strings.Contains(script, "\ngive_back /var/lib/weir/kafka fams fams 0755\n") {
				t.Errorf("the script does not give the data back:\n%s", strings.TrimPrefix(script, applyPrelude))
			}
		})
	}
}

func TestDiff_KeepsFilesInUndeclaredDataDir(t *testing.T) {
	is := settled(member())
	want := member()
	want.Directories[1].Path, want.Files[2].Path = "/srv/kafka", "/srv/kafka/myid"
	if got := lines(Diff("weir-1", want, is)); slices.Contains(got, "remove file /var/lib/weir/kafka/myid") || !slices.Contains(got, "create file /srv/kafka/myid") {
		t.Errorf("data moved: got %q, want the old myid left and a new one made", got)
	}
	want = member()
	want.Files = want.Files[:2]
	if got := lines(Diff("weir-1", want, is)); !slices.Contains(got, "remove file /var/lib/weir/kafka/myid") {
		t.Errorf("the file alone is no longer declared: got %q, want it removed", got)
	}
}

func TestDiff_ChownsDataRecursively(t *testing.T) {
	is := settled(broker())
	is.Directories["/var/lib/weir/kafka"] = Entry{Kind: "directory", Owner: "fams", Group: "fams", Mode: 0o755}
	p := Diff("weir-1", broker(), is)
	const hands = "if [ -d /var/lib/weir/kafka ]; then hand /var/lib/weir/kafka weir-kafka weir-kafka 0750; fi\n"
	if script := applyScript(p.Steps, nil); !strings.Contains(script, hands) || !strings.Contains(script, "\nhand() {") {
		t.Errorf("the script lacks %q or what it calls:\n%s", hands, strings.TrimPrefix(script, applyPrelude))
	}
}

func TestGiveBack_SkipsDeletedUser(t *testing.T) {
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	group, err := user.LookupGroupId(me.Gid)
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(t.TempDir(), "it's $(data)")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		owner string
		want  os.FileMode
	}{{"weir-nobody-of-this-name", 0o700}, {me.Username, 0o750}} {
		if err := call(t, "give_back "+remote.QuoteAll(dir, c.owner, group.Name, "0750")); err != nil {
			t.Errorf("to %s: %v", c.owner, err)
		}
		if info, err := os.Stat(dir); err != nil || info.Mode().Perm() != c.want {
			t.Errorf("to %s: its mode is %v, %v; want %v", c.owner, info.Mode(), err, c.want)
		}
	}
}
