package machine

import (
	"encoding/base64"
	"path"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"weir/provision/remote/reply"
)

func TestParseObserved_ValidatesOutput(t *testing.T) {
	b64 := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	s := broker()
	file := s.Files[0].Path
	cases := []struct {
		name, output string
		wrong        func(Observed) bool
		fails        string
	}{
		{name: "truncated output", output: "@facts\nID\tdebian\n", fails: "truncated output"},
		{name: "ignores an unrequested path", output: "@stat\n/etc/shadow\tregular file\t600\troot\troot\t3\n@end",
			wrong: func(o Observed) bool { return len(o.Files) > 0 }},
		{name: "ignores content that does not match its digest",
			output: "@stat\n" + file + "\tregular file\t644\troot\troot\t3\n@sums\n" + Digest("x") + "  " + file + "\n@contents\n" + file + "\t" + b64("y") + "\n@end",
			wrong:  func(o Observed) bool { return o.Files[file].Known }},
		{name: "a mode that is not octal is an error", output: "@stat\n" + file + "\tregular file\t99z\troot\troot\t3\n@end", fails: "not an octal number"},
		{name: "ignores unmanaged files outside managed directories",
			output: pathSection("strangers", "/etc/passwd", "/etc/weir/kafka/../x") + "\n@end",
			wrong:  func(o Observed) bool { return len(o.Unmanaged) > 0 }},
		{name: "ignores an unrequested unit", output: "@services\nId=ssh.service\nActiveState=active\n@end",
			wrong: func(o Observed) bool { return len(o.Services) > 0 }},
		{name: "a process id that is not a number is an error", output: "@services\nId=weir-kafka.service\nMainPID=-4\n@end", fails: "not a number"},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			o, err := parseObserved(s, []byte(c.output))
			switch {
			case c.fails != "" && (err == nil || !strings.Contains(err.Error(), c.fails)):
				t.Errorf("got error %v, want one that says %q", err, c.fails)
			case c.fails == "" && err != nil:
				t.Errorf("got error %v", err)
			case c.wrong != nil && c.wrong(o):
				t.Errorf("the answer was believed: %+v", o)
			}
		})
	}
}

func TestParseManifest_RejectsModifiedManifest(t *testing.T) {
	valid := broker().Manifest()
	edited := strings.Replace(valid.encode(), "/etc/weir/kafka/server.properties", "/etc/ssh/sshd_config", 1)
	for _, c := range []struct {
		name, text      string
		reason, cluster string
	}{
		{"truncated", valid.encode()[:40], "cannot be parsed: unexpected end of JSON input", ""},
		{"empty", "", "cannot be parsed", ""},
		{"file added manually", edited, "edited manually", "test"},
		{"without a checksum", `{"cluster":"test","component":"kafka"}`, "edited manually", "test"},
		{"path traversal", Manifest{Cluster: "test", Component: "kafka", Files: []string{"/etc/../etc/passwd"}}.encode(), "must be absolute, normalized", "test"},
		{"top-level directory", Manifest{Cluster: "test", Component: "kafka", Data: []string{"/etc"}}.encode(), "not a top-level system directory", "test"},
		{"invalid unit name", Manifest{Cluster: "test", Component: "kafka", Services: []string{"-.mount /"}}.encode(), "invalid systemd unit name", "test"},
		{"another component", Manifest{Cluster: "test", Component: "other"}.encode(), `refers to component "other"`, "test"},
		{"no cluster", Manifest{Component: "kafka"}.encode(), `of cluster ""`, ""},
		{"overlong value", `{"cluster":"` + strings.Repeat("x", 1<<16) + `","component":"kafka"}`, "edited manually", strings.Repeat("x", reply.TextLimit) + "..."},
	} {
		t.Run(c.name, func(t *testing.T) {
			o := observed(t, broker(), manifestOf("kafka", c.text))
			damage, damaged := o.Damaged["kafka"]
			if _, believed := o.Manifests["kafka"]; believed || !damaged {
				t.Fatalf("it was believed: %+v", o.Manifests)
			}
			if !strings.Contains(damage.Reason, c.reason) || damage.Cluster != c.cluster {
				t.Errorf("got %+v, want %q of cluster %q", damage, c.reason, c.cluster)
			}
		})
	}
	o := observed(t, broker(), manifestOf("kafka", valid.encode()))
	if o.Manifests["kafka"].encode() != valid.encode() {
		t.Errorf("a sound one: got %+v", o)
	}
}

// manifestOf returns an output section that contains a component's manifest.
func manifestOf(component, text string) string {
	path := ManifestDir + "/" + component + ".json"
	if text == "" {
		return "@manifests\n" + path
	}
	return "@manifests\n" + path + "\n" + path + "\n\t" + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\n\t")
}

// observed parses the given output sections.
func observed(t *testing.T, s State, sections ...string) Observed {
	t.Helper()
	o, err := parseObserved(s, []byte(strings.Join(sections, "\n")+"\n@end\n"))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func TestReadSysctls_PicksBracketedValue(t *testing.T) {
	s := broker()
	s.Sysctls = []Sysctl{{Key: "vm.a.key", Value: "1"}}
	for line, want := range map[string]string{
		"always [madvise] never": "madvise", "1": "1", "  4096\t87380   6291456 ": "4096 87380 6291456", "[": "", "]x[": "",
	} {
		o, err := parseObserved(s, []byte("@sysctls\n/proc/sys/vm/a/key:"+line+"\n/proc/sys/vm/other:2\n@end"))
		if got := o.Sysctls["vm.a.key"]; err != nil || got != want {
			t.Errorf("%q: got %q, error %v; want %q", line, got, err, want)
		}
	}
}

func TestReadListeners_IdentifiesPortHolder(t *testing.T) {
	s := broker()
	const unknown, nginx = "LISTEN 0 50 0.0.0.0:9092 0.0.0.0:*", `LISTEN 0 50 *:9092 *:* users:(("nginx",pid=71,fd=5))`
	for _, c := range []struct{ name, state, line, holder string }{
		{"from ss with its process", "inactive", nginx, "nginx (pid 71)"},
		{"from ss without a process", "inactive", unknown, "another process"},
		{"from /proc/net/tcp", "inactive", "00000000:2384", "another process"},
		{"another port", "inactive", "LISTEN 0 50 *:9093 *:*", ""},
		{"held by the stopping service", "deactivating", unknown, ""},
		{"held by another process while the service stops", "deactivating", nginx, "nginx (pid 71)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			o, err := parseObserved(s, []byte("@services\nId=weir-kafka.service\nActiveState="+c.state+"\n@listeners\n"+c.line+"\n@end"))
			if err != nil {
				t.Fatal(err)
			}
			if got := o.PortHolders[9092]; got != c.holder {
				t.Errorf("holder of 9092: got %q, want %q", got, c.holder)
			}
		})
	}
}

// A dedicated controller takes over the port of the broker on its machine, which gives it up when it restarts.
func TestParseObserved_PortHeldByEarlierService(t *testing.T) {
	s := broker()
	s.Services = append(s.Services, Service{Unit: "controller.service", Ports: []int{9093}, PortsFrom: "weir-kafka.service"})
	for pid, want := range map[string]string{"70": "", "71": "java (pid 71)"} {
		o, err := parseObserved(s, []byte("@services\nId=weir-kafka.service\nActiveState=active\nSubState=running\nMainPID=70\n@listeners\n"+
			`LISTEN 0 50 *:9093 *:* users:(("java",pid=`+pid+",fd=3))\n@end"))
		if got := o.PortHolders[9093]; err != nil || got != want {
			t.Errorf("held by pid %s: got %q and %v, want %q", pid, got, err, want)
		}
	}
}

// A running broker starts listening on its metrics port only after its next restart.
func TestRefuse_ChecksPortsNeededAfterRestart(t *testing.T) {
	s := broker()
	s.Requires.Ports = map[string][]int{"weir-kafka.service": {9391}}
	for _, c := range []struct{ name, state, line, refused string }{
		{"held by another process before the first start", "inactive", `LISTEN 0 5 *:9391 *:* users:(("perl",pid=71,fd=3))`, "port 9391, required by weir-kafka.service, is in use by perl (pid 71)"},
		{"held by another process while the broker runs", "active\nSubState=running\nMainPID=7", `LISTEN 0 5 *:9391 *:* users:(("perl",pid=71,fd=3))`, "is in use by perl (pid 71)"},
		{"held by the broker", "active\nSubState=running\nMainPID=7", `LISTEN 0 5 *:9391 *:* users:(("java",pid=7,fd=3))`, ""},
		{"free", "active\nSubState=running\nMainPID=7", `LISTEN 0 5 *:9092 *:* users:(("java",pid=8,fd=3))`, ""},
	} {
		o := observed(t, s, "@facts\nsystemd\tyes", "@services\nId=weir-kafka.service\nActiveState="+c.state, "@listeners\n"+c.line)
		if err := Refuse("weir-1", s, o); c.refused == "" && err != nil || c.refused != "" && (err == nil || !strings.Contains(err.Error(), c.refused)) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.refused)
		}
	}
	if script := ObserveScript(s); !strings.Contains(script, "down=yes\necho @listeners") {
		t.Errorf("who listens is not asked:\n%s", script)
	}
}

func FuzzParseObserved(f *testing.F) {
	f.Add("@facts\nID\tdebian\nmemory\t12\n@services\nId=weir-kafka.service\nMainPID=1\n@end\n")
	f.Add("@stat\n/etc/weir/kafka/server.properties\tregular file\t644\troot\troot\t3\t1700000000\n@end")
	b64 := func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }
	f.Add(manifestOf("kafka", broker().Manifest().encode()) + "\n" + ManifestDir + "/host.json\n\t{}\n@end")
	f.Add("@links\n/opt/weir/kafka/current\t/opt/weir/releases/a\n@named\n/etc/weir/kafka\n" +
		pathSection("strangers", "/etc/weir/kafka/plain", "/etc/weir/kafka/it's $(x)\n", "/etc/shadow", "/opt/weir/releases/a", "/opt/weir/releases/a.tree") + "\n@end")
	f.Add("@facts\nclock\t1700000000\nuptime\t5000\n@services\nId=weir-kafka.service\nActiveState=active\nSubState=running\nMainPID=7\n" +
		"DropInPaths=/etc/systemd/system/weir-kafka.service.d/x.conf\n@processes\n7\tS 1 7 7 0 -1 4 0 0 0 0 0 0 0 0 20 0 1 0 400000\n" +
		pathSection("dropins", "/etc/systemd/system/weir-kafka.service.d/x.conf") + "\n@end")
	f.Add("@sums\n" + Digest("tree") + "  " + sums(broker().Releases[0].Dir()) + "\n@releases\n" + broker().Releases[0].Dir() + "\t" + b64("a\tf\t644\troot\troot\t1\t2\n\tb\tf\t644\troot\troot\t1\t2\n") + "\n@end")
	s := broker()
	s.Directories = append(s.Directories, Directory{Path: ReleaseDir, Owner: "root", Group: "root", Mode: 0o755, Exclusive: true})
	f.Fuzz(func(t *testing.T, output string) {
		o, err := parseObserved(s, []byte(output))
		if err != nil {
			return
		}
		// For any output, Diff must not panic, displayed values must be printable, and only paths in the
		// requested directories may be moved or removed.
		plan := Diff("weir-1", s, o)
		for _, d := range Drift(s, o) {
			if !utf8.ValidString(d.Target+d.Found+d.Expected+d.Diff) || strings.ContainsFunc(d.Target+d.Found, isControl) {
				t.Errorf("%#v cannot be shown", d)
			}
		}
		if drifts := len(Drift(s, o)) > 0; drifts == plan.Empty() {
			t.Errorf("drift %+v, plan %q", Drift(s, o), lines(plan))
		}
		for _, p := range o.Unmanaged {
			if !directlyIn("/etc/weir/kafka", p) {
				t.Errorf("stranger %q was taken", p)
			}
		}
		for _, p := range o.Unused {
			if !directlyIn(ReleaseDir, p) || checkPath(p) != nil {
				t.Errorf("orphan %q was taken", p)
			}
		}
		for _, p := range o.Services["weir-kafka.service"].DropIns {
			if !strings.HasSuffix(path.Dir(p), ".d") || !strings.Contains(path.Dir(p), "/systemd/") {
				t.Errorf("drop-in %q was taken", p)
			}
		}
	})
}

func FuzzManifest(f *testing.F) {
	f.Add(broker().Manifest().encode())
	f.Add(`{"cluster":"test","component":"kafka","files":["/etc/passwd"],"sum":""}`)
	f.Fuzz(func(t *testing.T, text string) {
		m, damage := parseManifest("kafka", []byte(text))
		if damage != nil {
			if damage.Reason == "" || len(damage.Reason) > reply.TextLimit+3 || !utf8.ValidString(damage.Reason+damage.Cluster) {
				t.Errorf("damage %+q cannot be shown", damage)
			}
			return
		}
		for _, p := range slices.Concat(m.Files, m.Directories, m.Data, m.Links, m.Releases) {
			if checkPath(p) != nil {
				t.Errorf("path %q was believed", p)
			}
		}
		if again, damage := parseManifest("kafka", []byte(m.encode())); damage != nil || again.encode() != m.encode() {
			t.Errorf("%q does not come back: %+v", text, damage)
		}
	})
}
