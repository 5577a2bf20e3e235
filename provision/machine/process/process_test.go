package process_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"weir/provision/machine/process"
)

const class = "kafka.Kafka"

// TestMain doubles as the fake server that the tests search for. When the test binary is run under the name
// java, it opens a JAR file and listens on a port.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "java" {
		os.Exit(serve())
	}
	os.Exit(m.Run())
}

func serve() int {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err == nil {
		_, err = os.Open(os.Getenv("OPEN_JAR"))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	fmt.Println(listener.Addr().(*net.TCPAddr).Port)
	_, _ = io.Copy(io.Discard, os.Stdin) // block until the test closes stdin
	return 0
}

// fakeServer describes a running fake server.
type fakeServer struct {
	dir  string
	pid  int
	port int
}

// start runs the test binary under the name java with the given arguments.
func start(t *testing.T, args ...string) fakeServer {
	t.Helper()
	dir := t.TempDir()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	java, jar := filepath.Join(dir, "java"), filepath.Join(dir, "kafka_2.13-3.9.2.jar")
	for _, err := range []error{
		exec.Command("cp", self, java).Run(), os.WriteFile(jar, nil, 0o644),
		os.WriteFile(filepath.Join(dir, "server.properties"), []byte("broker.id=1\n"), 0o600),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(java, args...)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, os.Stderr, append(os.Environ(), "OPEN_JAR="+jar)
	stdin, err1 := cmd.StdinPipe()
	stdout, err2 := cmd.StdoutPipe()
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = cmd.Wait()
	})
	s := fakeServer{dir: dir, pid: cmd.Process.Pid}
	if _, err := fmt.Fscan(stdout, &s.port); err != nil {
		t.Fatalf("the server said no port: %v", err)
	}
	return s
}

// findServers runs the script in a real shell and parses its output.
func findServers(t *testing.T, classes ...string) []process.Java {
	t.Helper()
	return findServersAfter(t, "", classes...)
}

// findServersAfter is like findServers but runs the shell code in before first.
func findServersAfter(t *testing.T, before string, classes ...string) []process.Java {
	t.Helper()
	out, err := exec.Command("sh", "-c", "export LC_ALL=C\n"+before+process.Script(classes...)).Output()
	if err != nil {
		t.Fatal(err)
	}
	servers, err := process.Parse(strings.Split(strings.TrimSuffix(string(out), "\n"), "\n"), classes...)
	if err != nil {
		t.Fatalf("%v in\n%s", err, out)
	}
	return servers
}

func TestScript_ReadsOptionsAndJAASFileFromEnvironment(t *testing.T) {
	main := fmt.Sprintf("weir.test.Environment%d", os.Getpid())
	file := filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(file, []byte("KafkaServer {};"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("JAVA_TOOL_OPTIONS", `-Da=tool -Db=tool -Dquoted="x y"'z'`)
	t.Setenv("JDK_JAVA_OPTIONS", "-Db=jdk\n-Dc=jdk")
	t.Setenv("_JAVA_OPTIONS", "-Djava.security.auth.login.config="+file+" -Dd=last")
	start(t, "-Dc=command", "-Dd=command", "-Djava.security.auth.login.config=/overridden", main, "server.properties")
	got := findServers(t, main)[0]
	want := map[string]string{"a": "tool", "b": "jdk", "c": "command", "d": "last", "quoted": "x yz", "java.security.auth.login.config": file}
	if !reflect.DeepEqual(got.Properties(), want) || got.JAAS != "KafkaServer {};" || got.JAASModified || got.Truncated {
		t.Errorf("got %+v, want the unmodified file and the properties %v", got, want)
	}

	later := time.Now().Add(time.Minute)
	if err := errors.Join(os.WriteFile(file, make([]byte, 70_000), 0o600), os.Chtimes(file, later, later)); err != nil {
		t.Fatal(err)
	}
	if got = findServers(t, main)[0]; !got.JAASModified || got.ConfigModified || !got.Truncated {
		t.Errorf("JAASModified=%t ConfigModified=%t Truncated=%t, want true, false, true", got.JAASModified, got.ConfigModified, got.Truncated)
	}
}

func TestSettings_MatchKafka(t *testing.T) {
	got, err := process.Java{Config: "raw=voilà \nescaped=voil\\u00e0\n", Args: []string{"file", "--override=a=1", "--override", "b=2"}}.Settings()
	if want := map[string]string{"raw": "voil\u00c3\u00a0", "escaped": "voilà", "a": "1", "b": "2"}; err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestScript_ReportsServerDetails(t *testing.T) {
	// Use a unique class name so that real servers on this host do not match.
	main := fmt.Sprintf("weir.test.Server%d", os.Getpid())
	s := start(t, "-Xmx256m", "-cp", "/opt/it's a $(class)/zookeeper-3.8.4.jar:/opt/other.jar", "-Da=b c", main, "server.properties", "--override", "a=b\n c")
	servers := findServers(t, main, "org.example.None")
	if len(servers) != 1 {
		t.Fatalf("got %d servers, want the one", len(servers))
	}
	got := servers[0]
	if got.Started == 0 || got.User == "" || got.OpenFiles == 0 {
		t.Errorf("start time %d, user %q and open file limit %d must be known", got.Started, got.User, got.OpenFiles)
	}
	want := process.Java{
		PID: s.pid, Started: got.Started, User: got.User, Program: filepath.Join(s.dir, "java"), Dir: s.dir,
		Options: []string{"-Xmx256m", "-Da=b c"}, Main: main, Args: []string{"server.properties", "--override", "a=b\n c"},
		Jars:  []string{filepath.Join(s.dir, "kafka_2.13-3.9.2.jar"), "/opt/it's a $(class)/zookeeper-3.8.4.jar"},
		Ports: []int{s.port}, OpenFiles: got.OpenFiles, Unit: got.Unit, UsersUnit: got.UsersUnit, Config: "broker.id=1\n",
	}
	if strings.Compare(want.Jars[0], want.Jars[1]) > 0 {
		want.Jars[0], want.Jars[1] = want.Jars[1], want.Jars[0]
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if file := got.ConfigFile(); file != filepath.Join(s.dir, "server.properties") {
		t.Errorf("its file is %s", file)
	}
	if !got.Listens(s.port) || got.Listens(1) {
		t.Errorf("listens on %v, want %d", got.Ports, s.port)
	}
}

// A server that exits during the scan must be skipped. Otherwise it would be reported without a data directory
// and its unit would be considered running, so adoption would ignore both.
func TestScript_SkipsServerThatExitsDuringScan(t *testing.T) {
	main := fmt.Sprintf("weir.test.Ends%d", os.Getpid())
	s := start(t, main, "server.properties")
	ends := fmt.Sprintf("getent() { kill -KILL %[1]d; while [ -n \"$(tr -d '\\0' </proc/%[1]d/cmdline)\" ]; do sleep 0.01; done; }\n", s.pid)
	if servers := findServersAfter(t, ends, main); len(servers) != 0 {
		t.Errorf("got %+v, want none", servers)
	}
	if text, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", s.pid)); err != nil || len(text) > 0 {
		t.Errorf("the server still runs: %q, %v", text, err)
	}
}

func TestScript_IgnoresClassNameInArguments(t *testing.T) {
	main := fmt.Sprintf("weir.test.Named%d", os.Getpid())
	start(t, "-jar", "tool.jar", main)
	if servers := findServers(t, main); len(servers) > 0 {
		t.Errorf("a tool that has the class as an argument was found: %+v", servers)
	}
}

// scriptOutput returns the script's output for one process, with the given facts overridden.
func scriptOutput(changed map[string]string) []string {
	facts := map[string]string{
		"stat":    "812 (java) S 1 812 812 0 -1 4194304 1 0 0 0 1 1 0 0 20 0 60 0 4711 1 1\n",
		"command": "java\x00-Xmx1g\x00-cp\x00libs/kafka_2.13-3.9.2.jar\x00" + class + "\x00config/server.properties\x00",
		"dir":     "/home/fams/kafka\n", "program": "/usr/bin/java\n", "user": "fams\n", "ports": "2384\n0CEA\n2384\n",
	}
	for key, value := range changed {
		facts[key] = value
	}
	var lines []string
	for key, value := range facts {
		lines = append(lines, "812\t"+key+"\t"+base64.StdEncoding.EncodeToString([]byte(value)))
	}
	return lines
}

func TestParse_FindsOwningUnit(t *testing.T) {
	for _, c := range []struct {
		name, group, mainPID, ancestors, want string
		users                                 bool
	}{
		{"a login session has no unit", "1:name=systemd:/user.slice/user-1000.slice/session-3.scope", "", "", "", false},
		{"the main process of a unit", "0::/system.slice/kafka.service", "812", "812", "kafka.service", false},
		{"a unit whose script starts it", "0::/system.slice/kafka.service", "700", "812 700", "kafka.service", false},
		{"a unit without a main process", "1:name=systemd:/docker/0a/system.slice/start-all.service", "0", "812", "start-all.service", false},
		{"rc.local", "1:name=systemd:/docker/0a/system.slice/rc-local.service", "0", "812", "", false},
		{"cloud-init", "0::/system.slice/cloud-final.service", "0", "812", "", false},
		{"an unrelated unit", "0::/system.slice/agent.service", "700", "812 1", "", false},
		{"sshd without per-session cgroups", "0::/system.slice/ssh.service", "700", "812 700", "", false},
		{"per-connection sshd", "0::/system.slice/sshd@3-10.0.0.1.service", "0", "812", "", false},
		{"cron", "0::/system.slice/cron.service", "700", "812 700", "", false},
		{"a systemd user instance", "0::/user.slice/user-1000.slice/user@1000.service/app.slice/kafka.service", "0", "812", "kafka.service", true},
		{"a terminal under a systemd user instance", "0::/user.slice/user-1000.slice/user@1000.service/tmux.scope", "0", "812", "", false},
	} {
		t.Run(c.name, func(t *testing.T) {
			servers, err := process.Parse(scriptOutput(map[string]string{"group": c.group + "\n", "mainpid": c.mainPID + "\n", "ancestors": strings.ReplaceAll(c.ancestors, " ", "\n")}), class)
			if err != nil {
				t.Fatal(err)
			}
			if got := servers[0]; got.Unit != c.want || got.UsersUnit != c.users {
				t.Errorf("got unit %q (a user's: %v), want %q (%v)", got.Unit, got.UsersUnit, c.want, c.users)
			}
		})
	}
}

func TestParse_ExecStartOverridesLauncherName(t *testing.T) {
	servers, err := process.Parse(scriptOutput(map[string]string{"group": "0::/system.slice/cloud-final.service", "mainpid": "0", "ancestors": "812", "starts": "yes\n"}), class)
	if err != nil || servers[0].Unit != "cloud-final.service" {
		t.Errorf("got %+v, %v; want the unit cloud-final.service", servers, err)
	}
}

func TestParse_ClassifiesUnitProcesses(t *testing.T) {
	for _, c := range []struct{ name, members, along, others string }{
		{"only the server", "812 1 java", "", ""},
		{"wrapper shell and output pipeline", "700 1 sh\n812 700 java\n813 700 tee\n814 812 helper\n815 814 child", "sh (700) tee (813) helper (814) child (815)", ""},
		{"another program of the same script", "700 1 start-all.sh\n812 700 java\n900 700 shop\n901 900 worker", "start-all.sh (700)", "shop (900) worker (901)"},
		{"parent cycle", "812 1 java\n900 901 a\n901 900 b", "", "a (900) b (901)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			servers, err := process.Parse(scriptOutput(map[string]string{"group": "0::/system.slice/kafka.service", "mainpid": "700", "ancestors": "812\n700", "members": c.members}), class)
			if err != nil {
				t.Fatal(err)
			}
			if along, others := strings.Join(servers[0].RelatedProcesses, " "), strings.Join(servers[0].OtherProcesses, " "); along != c.along || others != c.others {
				t.Errorf("got %q along and others %q, want %q and %q", along, others, c.along, c.others)
			}
		})
	}
}

func TestParse_SupervisedServerHasNoUnit(t *testing.T) {
	for line, want := range map[string]process.Supervisor{
		"supervisord\tkafka:kafka\t/etc/supervisor/conf.d/zz-weir-kafka.conf\n": {Program: "supervisord", Name: "kafka:kafka", File: "/etc/supervisor/conf.d/zz-weir-kafka.conf"},
		"supervisord\tkafka:kafka\t\n":                                          {Program: "supervisord", Name: "kafka:kafka"},
		"monit\t\t\n":                                                           {Program: "monit"},
	} {
		servers, err := process.Parse(scriptOutput(map[string]string{"group": "0::/system.slice/supervisor.service", "mainpid": "700", "ancestors": "812\n700", "keeper": line}), class)
		if err != nil || servers[0].Supervisor != want || servers[0].Unit != "" || want.Controllable() != (want.File != "") {
			t.Errorf("%q: got %+v, %v; want %+v and no unit", line, servers, err, want)
		}
	}
}

// This test mocks systemctl. testenv/e2e covers the same code against real systemd.
func TestScript_FindsDependentUnits(t *testing.T) {
	const systemctl = `systemctl() {
  case $* in
  "show --property=RequiredBy,ConsistsOf -- zookeeper.service") printf 'RequiredBy=kafka.service off.service weir-kafka.service\nConsistsOf=multi-user.target all.service kafka.service\n' ;;
  "is-active --quiet off.service") return 3 ;;
  "is-active --quiet "*) ;;
  *) echo "$*" >&2; return 1 ;;
  esac
}
`
	out, err := exec.Command("sh", "-c", systemctl+process.Script("weir.test.None")+"dependents zookeeper.service RequiredBy,ConsistsOf").Output()
	if want := "all.service\nkafka.service\n"; err != nil || string(out) != want {
		t.Errorf("got %q, %v; want %q", out, err, want)
	}
	servers, err := process.Parse(scriptOutput(map[string]string{"group": "0::/a.service", "mainpid": "812", "dependents": "b.service\nc.service\n", "bound": "d.service\n"}), class)
	if err != nil || !reflect.DeepEqual(servers[0].Dependents, []string{"b.service", "c.service"}) || !reflect.DeepEqual(servers[0].Bound, []string{"d.service"}) {
		t.Errorf("got %+v, %v; want b.service and c.service as dependents, and d.service bound", servers, err)
	}
}

func TestParse_RejectsMalformedOutput(t *testing.T) {
	for _, c := range []struct {
		name, wantErr string
		lines         []string
	}{
		{"malformed line", "expected 3 fields, got 1", []string{"nonsense"}},
		{"init", "invalid PID", []string{"1\tstat\t"}},
		{"non-numeric PID", "invalid PID", []string{"812x\tstat\t"}},
		{"invalid base64", "decode field", []string{"812\tstat\t?"}},
		{"truncated stat", "expected at least 20 fields", scriptOutput(map[string]string{"stat": "812 (java) S 1"})},
		{"invalid start time", "invalid start time", scriptOutput(map[string]string{"stat": strings.Repeat("-1 ", 30)})},
		{"relative working directory", "not an absolute path", scriptOutput(map[string]string{"dir": "kafka"})},
		{"invalid port", "not a 16-bit hexadecimal number", scriptOutput(map[string]string{"ports": "12345"})},
		{"invalid unit name", "invalid service name", scriptOutput(map[string]string{"group": "0::/a;reboot.service", "mainpid": "812"})},
		{"invalid dependent name", "invalid service name", scriptOutput(map[string]string{"group": "0::/a.service", "mainpid": "812", "dependents": "kafka.service\na;reboot.service\n"})},
		{"malformed supervisor", "malformed supervisor information", scriptOutput(map[string]string{"keeper": "supervisord\tkafka;reboot\t/etc/x"})},
		{"malformed unit member", "malformed line in the unit's process list", scriptOutput(map[string]string{"group": "0::/a.service", "mainpid": "812", "members": "812 java"})},
		{"invalid main PID", "not a number", scriptOutput(map[string]string{"group": "0::/a.service", "mainpid": "x"})},
	} {
		t.Run(c.name, func(t *testing.T) {
			if servers, err := process.Parse(c.lines, class); err == nil || !strings.Contains(err.Error(), c.wantErr) {
				t.Errorf("got %+v and error %v, want an error that says %q", servers, err, c.wantErr)
			}
		})
	}
	if servers, err := process.Parse(scriptOutput(map[string]string{"stat": ""}), class); err != nil || len(servers) != 0 {
		t.Errorf("a process that ended meanwhile: got %+v, %v; want neither", servers, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(strings.Join(scriptOutput(nil), "\n"), "a")
	f.Add(strings.Join(scriptOutput(map[string]string{"group": "0::/system.slice/kafka.service", "mainpid": "0"}), "\n"), "b")
	f.Fuzz(func(t *testing.T, lines, command string) {
		for _, text := range [][]string{strings.Split(lines, "\n"), scriptOutput(map[string]string{"command": command})} {
			servers, err := process.Parse(text, class)
			if err != nil {
				continue
			}
			for _, j := range servers {
				if j.Main != class || j.PID < 2 || !filepath.IsAbs(j.Dir) || strings.ContainsAny(j.Unit, " /;\n") {
					t.Errorf("%q gave %+v", text, j)
				}
			}
		}
	})
}
