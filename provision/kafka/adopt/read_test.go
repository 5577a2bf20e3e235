package adopt

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// localRunner runs scripts on this host, which is safe because they are read-only.
type localRunner struct{}

func (localRunner) Machine() string { return "here" }

func (localRunner) Run(ctx context.Context, s remote.Script) (remote.Result, error) {
	out, err := exec.CommandContext(ctx, "sh", "-c", s.Text).Output()
	return remote.Result{Stdout: out}, err
}

func TestRead_WithRealShell(t *testing.T) {
	m, err := Read(t.Context(), localRunner{}, "192.0.2.1")
	if err != nil {
		t.Fatal(err)
	}
	hostname, _ := exec.Command("hostname", "-f").Output() // empty if the host cannot resolve its name
	if m.Name != "here" || m.Address != "192.0.2.1" || m.Hostname != strings.TrimSpace(string(hostname)) {
		t.Errorf("got %+v, want its names", m)
	}
	t.Setenv("PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin") // as in a systemd service
	if java, err := exec.LookPath("java"); err == nil {
		if real, _ := filepath.EvalSymlinks(java); m.Java != real {
			t.Errorf("java is %q, want %q", m.Java, real)
		}
	}
}

func TestDataScript_WithRealShell(t *testing.T) {
	root, err := user.LookupId("0") // the current user may have no home directory
	if err != nil {
		t.Fatal(err)
	}
	top := t.TempDir()
	dir := filepath.Join(top, "it's closed", "data $(x)")
	link := filepath.Join(top, "link")
	for _, err := range []error{
		os.MkdirAll(dir, 0o755), os.Chmod(filepath.Dir(dir), 0o700), os.Chmod(top, 0o755), os.Symlink(dir, link),
		os.WriteFile(filepath.Join(dir, "myid"), []byte("3\n"), 0o600),
		os.WriteFile(filepath.Join(dir, "meta.properties"), []byte("broker.id=2\ncluster.id=x\n"), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	m := Machine{Data: map[string]Data{}, Names: map[string]string{}}
	missing := filepath.Join(top, "missing")
	if err := runScript(t.Context(), localRunner{}, "look", dataScript([]string{dir, link, missing, root.HomeDir}, []string{"localhost", "no-such-host.invalid"}), m.readData); err != nil {
		t.Fatal(err)
	}
	got := m.Data[dir]
	if got.Kind != "directory" || got.MyID != "3" || got.Meta != "broker.id=2\ncluster.id=x" || got.Home {
		t.Errorf("the directory is %+v", got)
	}
	if !strings.HasSuffix(top, strings.TrimPrefix(got.InaccessibleAncestor, filepath.Dir(top))) && got.InaccessibleAncestor != filepath.Dir(dir) {
		t.Errorf("closed above it is %q, want %q or what is above the test's directory", got.InaccessibleAncestor, filepath.Dir(dir))
	}
	if kind := m.Data[link].Kind; kind != "symbolic link" {
		t.Errorf("the link is a %q", kind)
	}
	if d := m.Data[missing]; d.Kind != "" {
		t.Errorf("what is missing is %+v", d)
	}
	if !m.Data[root.HomeDir].Home {
		t.Errorf("%s is not known to be a home: %+v", root.HomeDir, m.Data[root.HomeDir])
	}
	if found := strings.Fields(m.Names["localhost"]); !slices.Contains(found, "127.0.0.1") && !slices.Contains(found, "::1") || len(m.Names) != 1 {
		t.Errorf("names are %v", m.Names)
	}
}

// scriptOutput encodes rows in the output format of the inspection scripts.
func scriptOutput(rows ...[3]string) string {
	var b strings.Builder
	for _, r := range rows {
		fmt.Fprintf(&b, "%s\t%s\t%s\n", r[0], r[1], base64.StdEncoding.EncodeToString([]byte(r[2])))
	}
	return b.String() + "end\n"
}

// process812 is the script output for a manually started broker.
var process812 = [][3]string{
	{"812", "stat", "812 (java) S 1 812 812 0 -1 4194304 1 0 0 0 1 1 0 0 20 0 60 0 4711 1 1"},
	{"812", "command", "java\x00-Xmx1g\x00kafka.Kafka\x00config/server.properties\x00"},
	{"812", "dir", "/home/fams/kafka\n"}, {"812", "user", "fams\n"}, {"812", "program", "/usr/bin/java\n"},
	{"812", "config", "log.dirs=/srv/kafka\nzookeeper.connect=zk-1:2181,zk-2:2181/kafka\n"},
}

func TestRead_ParsesBothScripts(t *testing.T) {
	first := append([][3]string{
		{"hostname", "name", "db-1.example\n"}, {"java", "program", "/usr/lib/jvm/17/bin/java\n"},
		{"starter", "/etc/rc.local", "  su fams -c 'kafka-server-start.sh'\n"},
		{"manifest", "kafka.json", `{"cluster":"prod","component":"kafka"}`},
	}, process812...)
	second := [][3]string{
		{"kind", "/srv/kafka", "directory\n"}, {"meta.properties", "/srv/kafka", "broker.id=1\n"}, {"closed", "/srv/kafka", "/srv/inner\n"}, {"closed", "/srv/kafka", "/srv\n"},
		{"name", "zk-1", "10.0.0.1\n"}, {"name", "zk-2", "nonsense\n"},
	}
	r := remotetest.New("db-1").On(remotetest.Step("discover running servers"), remotetest.Stdout(scriptOutput(first...))).
		On(remotetest.Contains("data /srv/kafka", "name zk-1\nname zk-2\n"), remotetest.Stdout(scriptOutput(second...)))
	m, err := Read(t.Context(), r, "10.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	if m.Hostname != "db-1.example" || m.Java != "/usr/lib/jvm/17/bin/java" || m.Owner != "prod" || len(m.Servers) != 1 || m.Servers[0].PID != 812 {
		t.Errorf("got %+v", m)
	}
	if len(m.Starters) != 1 || m.Starters[0] != (Starter{"/etc/rc.local", "su fams -c 'kafka-server-start.sh'"}) {
		t.Errorf("starters: got %q", m.Starters)
	}
	if d := m.Data["/srv/kafka"]; d != (Data{Kind: "directory", Meta: "broker.id=1", InaccessibleAncestor: "/srv"}) {
		t.Errorf("data: got %+v", d)
	}
	if m.Names["zk-1"] != "10.0.0.1" || len(m.Names) != 1 {
		t.Errorf("names: got %v", m.Names)
	}
	for _, s := range r.Scripts() {
		if !s.Root {
			t.Errorf("%q was asked without root, who alone sees others' processes", s.Step)
		}
	}
}

func TestRead_RejectsMalformedOutput(t *testing.T) {
	for _, c := range []struct{ name, output, wantErr string }{
		{"truncated", "hostname\tname\tZGI=\n", "truncated output"},
		{"too few fields", "hostname\nend\n", "expected 3 fields, got 1"},
		{"not base64", "hostname\tname\t?\nend\n", "invalid base64"},
		{"invalid process record", "812x\tstat\t\n812\tstat\nend\n", "812"},
		{"manifest without a cluster", scriptOutput([3]string{"manifest", "kafka.json", "{}"}), "kafka.json; the machine appears to be managed by weir already"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := remotetest.New("db-1").On(remotetest.Any(), remotetest.Stdout(c.output))
			if _, err := Read(t.Context(), r, ""); err == nil || !strings.Contains(err.Error(), c.wantErr) || !strings.Contains(err.Error(), "db-1") {
				t.Errorf("got %v, want an error of db-1 that says %q", err, c.wantErr)
			}
		})
	}
}

// No script output may cause a panic, or be accepted with invalid paths or process IDs.
func FuzzReadAndJudge(f *testing.F) {
	f.Add(scriptOutput(process812...), scriptOutput([3]string{"kind", "/srv/kafka", "directory"}), zookeeperFile)
	f.Add("end\n", "end\n", serverFile)
	f.Fuzz(func(t *testing.T, first, second, file string) {
		machines := article()
		m := &machines[0]
		for i := range m.Servers {
			m.Servers[i].Config = file
		}
		if r, err := parseRows([]byte(second)); err == nil {
			_ = m.readData(r)
		}
		check(t, machines)
		if r, err := parseRows([]byte(first)); err == nil && m.readServers(r) == nil {
			check(t, machines)
			_, _ = m.referenced()
		}
	})
}

func check(t *testing.T, machines []Machine) {
	f, problems := Evaluate(machines)
	if len(problems) > 0 {
		return
	}
	for _, s := range f.Servers {
		if !filepath.IsAbs(s.Data) || s.PID < 2 || s.Java.UsersUnit || s.Java.InContainer {
			t.Errorf("without a problem there is %+v", s)
		}
	}
	_ = f.Steps(machines[0].Name)
}
