package startcheck

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// testMachine is a directory with a node's files. The override is set, so that no check waits.
type testMachine string

func newTestMachine(t testing.TB) testMachine {
	m := testMachine(t.TempDir())
	m.write(t, "start-check.sh", script)
	m.write(t, "bin/systemd-notify", "#!/bin/sh\n")
	m.write(t, "server.properties", "node.id=1\nlog.dirs=a,b\n")
	m.shell(t, "mkdir a b state; touch override; touch -d '-1 hour' start-check.sh")
	return m
}

func (m testMachine) write(t testing.TB, name, content string) {
	t.Helper()
	path := filepath.Join(string(m), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
		t.Fatal(err)
	}
}

func (m testMachine) command(t testing.TB, script string) *exec.Cmd {
	c := exec.CommandContext(t.Context(), "sh", "-ec", script)
	c.Dir, c.Env = string(m), append(os.Environ(), "JAVA_HOME=", "LOG_DIR=state", "PATH="+string(m)+"/bin:"+os.Getenv("PATH"))
	return c
}

func (m testMachine) shell(t testing.TB, script string) string {
	t.Helper()
	out, err := m.command(t, script).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

const runCheck = "sh ./start-check.sh release server.properties started override wait=0"

func TestScript_RunsJavaOnlyIfRecordsCanBeMissing(t *testing.T) {
	const (
		cleanShutdown = `mkdir a/t-0 a/__cluster_metadata-0; echo records | tee a/t-0/0.log >a/__cluster_metadata-0/0.log
printf '0\n1\nt 0 5\n' | tee a/replication-offset-checkpoint >a/recovery-point-offset-checkpoint
touch b/replication-offset-checkpoint a/.kafka_cleanshutdown a/meta.properties b/meta.properties
find a b -exec touch -d '-1 hour' {} +
`
		voter       = "echo process.roles=broker,controller >>server.properties; "
		restart     = "touch -d '-1 second' started; touch a/.kafka_cleanshutdown; "
		scans       = "checking the logs before the broker starts\njava wait=0\n"
		empty       = "waiting: a log directory is empty\njava wait=0 empty=true\n"
		broker      = "echo process.roles=broker >>server.properties; "
		handsOver   = "java wait=0 empty=false cannotStart=true\n"
		unformatted = "waiting: the log directory b is not formatted; run ops repair\n" +
			"java wait=0 empty=true cannotStart=true\n"
		blank = "waiting: the voter has lost its metadata log in a; run ops repair\n"
	)
	for _, c := range []struct{ name, change, want string }{
		{"clean shutdown", "", scans},
		{"crash", "rm a/.kafka_cleanshutdown", scans},
		{"no records", "sed -i s/5/0/ a/replication-offset-checkpoint", ""},
		{"deleted checkpoint", "rm a/replication-offset-checkpoint", ""},
		{"restarted by weir", restart, ""},
		{"killed during weir's restart", restart + "rm a/.kafka_cleanshutdown", scans},
		{"stopped earlier, started by weir", "touch started", scans},
		{"restarted again after weir's restart", restart + runCheck, scans},
		{"restarted after weir's first start", restart + "mv b/* .; " + runCheck + "; mv rep* b", scans},
		{"restarted after an upgrade of weir", restart + "touch start-check.sh", scans},
		{"one empty disk", "rm b/*", empty},
		{"new disk, started by weir", "rm b/*; touch started", scans},
		{"emptied long after weir's start", "rm b/*; touch -d '-3 minutes' started", empty},
		{"emptied soon after weir's start", restart + runCheck + "; rm b/*", empty},
		{"unformatted", voter + "rm b/*", unformatted},
		{"unreadable disk", voter + restart + "rm -r b; ln -s b b", ""},
		{"absent disk", "rm -r b", empty},
		{"voter without metadata", voter + "rm -r a/__cluster_metadata-0", blank + handsOver},
		{"controller without metadata", "echo process.roles=controller >>server.properties; rm -r a/__cluster_metadata-0 a/t-0", blank},
		{"broker without metadata", broker + "rm -r a/__cluster_metadata-0", scans},
		{"new voter, retried by systemd", voter + "rm -r a/*-*; touch -d '-1 second' started; " + runCheck, ""},
		{"quorum recovery", voter + "rm -r a/t-0; touch a/weir-quorum-recovery", ""},
		{"only saved records", "rm b/*; touch b/weir-saved.t-0.1-1.1.0.a.jsonl.gz", empty},
		{"Java fails", "rm -r a/t-0; echo 'echo no compiler >&2; exit 3' >>bin/java", scans + failedPrefix + "exit code 3: no compiler\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := newTestMachine(t)
			m.write(t, "bin/java", "#!/bin/sh\nall=$*\necho \"java ${all#*state=state }\"\n")
			if got := m.shell(t, cleanShutdown+c.change+"\n"+runCheck); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// The fake sleep represents the time in which a disk is mounted, or in which a copy makes progress.
func TestScript_InspectsDisksAgainWhileWaiting(t *testing.T) {
	const (
		files = `rm override; mkdir -p a/__cluster_metadata-0 a/t-0; touch a/__cluster_metadata-0/0.log a/meta.properties
echo 't 0 5' >a/replication-offset-checkpoint; mv a disk; mkdir a; echo log.dirs=a >>server.properties
`
		again = "the files are checked again\n"
		scans = "checking the logs before the broker starts\njava\n"
	)
	for _, c := range []struct{ name, roles, java, sleep, want string }{{
		name: "KRaft", roles: "broker,controller", sleep: "[ ! -d disk ] || mv -T disk a",
		want: "waiting: the log directory a is not formatted; run ops repair\njava\n" + again + scans,
	}, {
		name: "dedicated controller", roles: "controller", sleep: "[ ! -d disk ] || mv -T disk a",
		want: "waiting: the log directory a is not formatted; run ops repair\n" + again,
	}, {
		name: "ZooKeeper, with a slow copy", java: "[ ! -d disk ] || { mv -T disk a; exit 75; }",
		sleep: "[ -e a/t-0/0.log ] || { touch a/t-0/0.log; exit; }; echo quiet",
		want:  "waiting: a log directory is empty\njava\n" + again + "quiet\n" + scans,
	}} {
		t.Run(c.name, func(t *testing.T) {
			m := newTestMachine(t)
			m.write(t, "bin/java", "#!/bin/sh\necho java\n"+c.java+"\n")
			m.write(t, "bin/sleep", "#!/bin/sh\n"+c.sleep+"\n")
			got := m.shell(t, files+"echo process.roles="+c.roles+" >>server.properties\n"+runCheck)
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestScript_StartsNoBrokerIfJavaDiesWhileSaving(t *testing.T) {
	const (
		scans = "checking the logs before the broker starts\n"
		dies  = "touch state/start-check.saving; echo killed >&2; exit 137"
	)
	for _, c := range []struct{ name, java, want string }{{
		name: "once", java: "[ ! -e state/start-check.saving ] || exit 0; " + dies,
		want: scans + "waiting: cannot save the committed records that the leaders do not have: " +
			"exit code 137: killed\nthe files are checked again\n" + scans,
	}, {
		name: "until root ends the wait", java: "touch override; " + dies,
		want: scans + failedPrefix + "exit code 137: killed\n",
	}} {
		t.Run(c.name, func(t *testing.T) {
			m := newTestMachine(t)
			m.write(t, "bin/java", "#!/bin/sh\n"+c.java+"\n")
			m.write(t, "bin/sleep", "#!/bin/sh\n")
			m.write(t, "a/replication-offset-checkpoint", "t 0 5\n")
			m.write(t, "b/replication-offset-checkpoint", "")
			got := m.shell(t, "rm override; "+runCheck+"; test ! -e state/start-check.saving")
			if got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestLauncher_StartsServerWithoutScript(t *testing.T) {
	m := newTestMachine(t)
	m.write(t, "bin/systemd-notify", "#!/bin/sh\necho \"$1\"\n")
	out := m.shell(t, ArgumentsVariable+"='--override a=1' sh -c '"+launcher+"' echo server.properties missing.sh 2>/dev/null")
	status, server, _ := strings.Cut(strings.TrimPrefix(out, "--status="), "\n")
	if Failure(status) == "" || server != "server.properties --override a=1\n" {
		t.Errorf("got %q, want the status of a failure, and the server's argument", out)
	}
}
