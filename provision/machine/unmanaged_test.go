package machine

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// pathSection returns an output section that lists paths.
func pathSection(section string, paths ...string) string {
	var b strings.Builder
	b.WriteString("@" + section)
	for i, p := range paths {
		if i%2 == 0 && utf8.ValidString(p) && !strings.ContainsAny(p, "\n\t") {
			b.WriteString("\nfound\t" + p)
		} else {
			b.WriteString("\nencoded\t" + base64.StdEncoding.EncodeToString([]byte(p)))
		}
	}
	return b.String()
}

// hostState returns a state that owns the directories shared by all components.
func hostState() State {
	return State{Cluster: "test", Component: "host", Directories: []Directory{
		{Path: "/etc/weir", Owner: "root", Group: "root", Mode: 0o755, Exclusive: true},
		{Path: ReleaseDir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: true},
		{Path: "/var/lib/weir", Owner: "root", Group: "root", Mode: 0o755},
	}}
}

func TestReadUnmanaged_ReportsOnlyUnownedPaths(t *testing.T) {
	kafka := broker()
	tree := kafka.Releases[0].Dir()
	manifest := manifestOf("kafka", kafka.Manifest().encode())
	etc := pathSection("strangers", "/etc/weir/kafka", "/etc/weir/notes")
	releases := pathSection("strangers", tree, tree+".tree", ReleaseDir+"/old-1", ReleaseDir+"/old-1.tree", ReleaseDir+"/mine")
	for _, c := range []struct {
		name              string
		sections          []string
		unmanaged, unused []string
	}{
		{"paths in another component's manifest are managed", []string{manifest, etc}, []string{"/etc/weir/notes"}, nil},
		{"paths used by a weir unit are managed if the manifest is lost", []string{"@named\n/etc/weir/kafka", etc}, []string{"/etc/weir/notes"}, nil},
		{"unreferenced paths are unmanaged", []string{etc}, []string{"/etc/weir/kafka", "/etc/weir/notes"}, nil},
		{"only releases in no manifest are unused", []string{manifest, releases}, nil, []string{ReleaseDir + "/old-1"}},
		{"a linked release is in use without a manifest", []string{"@links\n/opt/weir/kafka/current\t" + tree, releases}, nil, []string{ReleaseDir + "/old-1"}},
		{"shared directories are not checked", []string{pathSection("strangers", "/var/lib/weir/x", "/etc/passwd")}, nil, nil},
		{
			"any file name is accepted, but path traversal is not",
			[]string{pathSection("strangers", "/etc/weir/it's $(x)\n`y` \xff", "/etc/weir/../passwd", "/etc/weir/..", "/etc/weir/a/b", "/etc/passwd", "/etc/weir/")},
			[]string{"/etc/weir/it's $(x)\n`y` \xff"}, nil,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := observed(t, hostState(), c.sections...)
			if !slices.Equal(o.Unmanaged, c.unmanaged) || !slices.Equal(o.Unused, c.unused) {
				t.Errorf("strangers %q, orphans %q; want %q, %q", o.Unmanaged, o.Unused, c.unmanaged, c.unused)
			}
		})
	}
}

func TestReadDropIns_IgnoresSystemWideDropIns(t *testing.T) {
	const dir = "/etc/systemd/system/"
	s := broker()
	s.Services = append(s.Services, Service{Unit: "weir-job-a.service"})
	o := observed(t, s,
		"@services\nId=weir-kafka.service\nDropInPaths=/usr/lib/systemd/system/service.d/10-all.conf\n\nId=weir-job-a.service\nDropInPaths="+dir+"weir-.service.d/x.conf",
		pathSection("dropins", dir+"weir-kafka.service.d/a b\n.conf", dir+"weir-job-.service.d/y.conf", dir+"service.d/10-all.conf", "/etc/passwd"))
	for unit, want := range map[string][]string{
		"weir-kafka.service": {dir + "weir-kafka.service.d/a b\n.conf"}, "weir-job-a.service": {dir + "weir-job-.service.d/y.conf"},
	} {
		if got := o.Services[unit].DropIns; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", unit, got, want)
		}
	}
	if o.Services["weir-kafka.service"].DropInRead || !o.Services["weir-job-a.service"].DropInRead {
		t.Error("what was read for all services is not weir's, what was read for weir's is")
	}
}

func TestReadDropIns_IgnoresManagedDropIns(t *testing.T) {
	const path = "/etc/systemd/system/weir-kafka.service.d/weir-metrics.conf"
	metrics := State{Cluster: "test", Component: "metrics", Files: []File{{Path: path}}}
	for _, c := range []struct {
		name     string
		sections []string
		declared []File
		own      bool
	}{
		{"listed in a manifest", []string{manifestOf("metrics", metrics.Manifest().encode())}, nil, true},
		{"declared, but the manifest is lost", nil, metrics.Files, true},
		{"not in any manifest", nil, nil, false},
	} {
		s := broker()
		s.Files = append(s.Files, c.declared...)
		o := observed(t, s, append(c.sections, "@services\nId=weir-kafka.service\nDropInPaths="+path, pathSection("dropins", path))...)
		is := o.Services["weir-kafka.service"]
		if own := len(is.DropIns) == 0 && !is.DropInRead; own != c.own {
			t.Errorf("%s: got managed: %v, want %v", c.name, own, c.own)
		}
	}
}

func TestReadOutdated_DetectsFilesModifiedAfterStart(t *testing.T) {
	const properties = "/etc/weir/kafka/server.properties"
	s := broker()
	// The machine booted at t=10,000, the process started at t=10,500, and it is now t=20,000.
	running := "@services\nId=weir-kafka.service\nActiveState=active\nSubState=running\nMainPID=7"
	process := "@processes\n7\tS 1 7 7 0 -1 4194560 1 1 0 0 1 1 0 0 20 0 50 0 50000 1 1"
	stat := func(path, modified string) string {
		return "@stat\n" + path + "\tregular file\t644\troot\troot\t3\t" + modified
	}
	for _, c := range []struct {
		name     string
		sections []string
		want     []string
	}{
		{"written before its start", []string{running, process, stat(properties, "10400")}, nil},
		{"written in the second of its start", []string{running, process, stat(properties, "10502")}, nil},
		{"written after its start", []string{running, process, stat(properties, "10600")}, []string{properties}},
		{"a release that was unpacked after its start", []string{running, process, stat(fingerprint(s.Releases[0].Dir()), "10600")}, []string{fingerprint(s.Releases[0].Dir())}},
		{"a future timestamp is ignored", []string{running, process, stat(properties, "30000")}, nil},
		{"unknown process", []string{running, stat(properties, "10600")}, nil},
		{"malformed output", []string{running, "@processes\n7\tS x", stat(properties, "10600")}, nil},
		{"a service that does not run", []string{strings.Replace(running, "=running", "=dead", 1), process, stat(properties, "10600")}, nil},
		{"an unwatched file", []string{running, process, stat("/etc/weir/kafka/producer.properties", "10600")}, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := observed(t, s, append([]string{"@facts\nclock\t20000\nuptime\t10000"}, c.sections...)...)
			if got := o.Services["weir-kafka.service"].Outdated; !slices.Equal(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestReadOutdated_IgnoresLiveSettings(t *testing.T) {
	s := broker()
	file, will := &s.Files[0], "broker.id=0\nnum.io.threads=8\n"
	file.Content, file.Live = will, []string{"num.io.threads"}
	answer := func(content string) Observed {
		return observed(t, s, "@facts\nclock\t20000\nuptime\t10000",
			"@services\nId=weir-kafka.service\nActiveState=active\nSubState=running\nMainPID=7",
			"@processes\n7\tS 1 7 7 0 -1 4194560 1 1 0 0 1 1 0 0 20 0 50 0 50000 1 1",
			"@stat\n"+file.Path+"\tregular file\t644\troot\troot\t3\t10600", "@sums\n"+Digest(content)+"  "+file.Path,
			"@contents\n"+file.Path+"\t"+base64.StdEncoding.EncodeToString([]byte(content)))
	}
	o := answer("broker.id=0\nnum.io.threads=99\n")
	if old := o.Services["weir-kafka.service"].Outdated; len(old) > 0 {
		t.Errorf("another value of a key that it takes: older than %q", old)
	}
	put := applyScript([]Step{changeOf(Diff("weir-1", s, o), file.Path)}, map[int]packSize{0: {bytes: int64(len(will))}})
	if !strings.Contains(put, Digest(will)+" 10500\n") {
		t.Errorf("the file that is put back must be no younger than the process, got\n%s", strings.TrimPrefix(put, applyPrelude))
	}
	for name, content := range map[string]string{"the same content, written later": will, "another key": "broker.id=1\nnum.io.threads=8\n"} {
		if old := answer(content).Services["weir-kafka.service"].Outdated; len(old) != 1 {
			t.Errorf("%s: the process is older than %q", name, old)
		}
	}
}

func TestReadRecentStarts_DetectsMissingFiles(t *testing.T) {
	const needs = "/var/lib/weir/kafka/meta.properties"
	s := broker()
	s.Services[0].Needs = []string{needs}
	there := "@stat\n" + needs + "\tregular file\t644\troot\troot\t3\t10600"
	for _, c := range []struct {
		name, sub string
		restarts  int
		runs      string // process start time, in clock ticks since boot
		stat      string
		want      string
	}{
		{"it has its data", "running", 3, "499900", there, "enabled, running"},
		{"between two crashes", "running", 3, "499900", "@stat", "enabled, running, missing " + needs},
		{"before the first crash", "running", 0, "499900", "@stat", "enabled, running, missing " + needs},
		{"long-running", "running", 0, "400000", "@stat", "enabled, running"},
		{"long-running after an old crash", "running", 1, "400000", "@stat", "enabled, running"},
		{"systemd is about to start it again", "auto-restart", 3, "499900", "@stat", "enabled, active (auto-restart)"},
	} {
		o := observed(t, s, "@facts\nclock\t1700000000\nuptime\t5000",
			fmt.Sprintf("@services\nId=weir-kafka.service\nActiveState=active\nUnitFileState=enabled\nMainPID=7\nNRestarts=%d\nSubState=%s", c.restarts, c.sub),
			"@processes\n7\tS 1 7 7 0 -1 4 0 0 0 0 0 0 0 0 20 0 1 0 "+c.runs, c.stat)
		if got := o.Services["weir-kafka.service"].Words(s.Services[0]); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	if script := ObserveScript(s); !strings.Contains(script, needs) {
		t.Errorf("the machine is not asked for %s:\n%s", needs, script)
	}
}

// changeOf returns the plan's step for target.
func changeOf(p Plan, target string) Step {
	return p.Steps[slices.IndexFunc(p.Steps, func(s Step) bool { return s.Target == target })]
}

func TestTreeChanges(t *testing.T) {
	line := func(name, kind, size string) string {
		return name + "\t" + kind + "\t644\troot\troot\t" + size + "\t1.0\n"
	}
	got := treeChanges(line("libs", "d", "1") + "\t" + line("libs", "d", "2") + line("libs/a.jar", "f", "1") +
		line("libs/b.jar", "f", "1") + "\t" + line("libs/b.jar", "f", "2") + "\t" + line("libs/c.jar", "f", "1") + "cut off in the mid")
	if want := []string{"libs/a.jar is missing", "libs/b.jar was modified", "libs/c.jar was added"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
