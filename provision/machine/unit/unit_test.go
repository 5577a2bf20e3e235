package unit

import (
	"slices"
	"strings"
	"testing"
	"time"
)

const first = "11111111111111111111111111111111"

func TestParse_UnitState(t *testing.T) {
	text := "InvocationID=" + first + "\nActiveState=activating\nSubState=auto-restart\nNRestarts=4\nError=[now] ERROR a=b\n\nnot enough memory\n\n  at x\n"
	p := parse(text)
	if p.Invocation != first || p.Runs() || p.Restarts != 4 || !slices.Equal(p.Errors, []string{"[now] ERROR a=b"}) || !slices.Equal(p.JournalTail, []string{"not enough memory", "at x"}) {
		t.Errorf("got %+v", p)
	}
	if got := parse("InvocationID=../x\nNRestarts=many\n"); got.Invocation != "" || got.Restarts != 0 {
		t.Errorf("believed %+v", got)
	}
}

func TestParse_DeduplicatesErrorsAndAppendsException(t *testing.T) {
	p := parse("ActiveState=activating\nNRestarts=3\nError=java.lang.Error: cut off\nError=--\n" +
		"Error=[10:00:01] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\nError=java.lang.RuntimeException: No `meta.properties` found in /d\nError=--\n" +
		"Error=[10:00:09] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$)\nError=java.lang.RuntimeException: No `meta.properties` found in /d\n" +
		"Error=[10:00:12] ERROR Stopped\nError=[10:00:13] INFO start\n\n")
	want := []string{"[10:00:01] ERROR Exiting Kafka due to fatal exception (kafka.Kafka$): java.lang.RuntimeException: No `meta.properties` found in /d", "[10:00:12] ERROR Stopped"}
	if !slices.Equal(p.Errors, want) {
		t.Errorf("got  %q\nwant %q", p.Errors, want)
	}
}

func TestFailureReason_QuotesRootCause(t *testing.T) {
	p := Process{Active: "activating", Sub: "auto-restart", Restarts: 3, JournalTail: []string{
		"Unrecognized VM option 'UseSerialGCC'", "Did you mean '(+/-)UseSerialGC'?", "Error: Could not create the Java Virtual Machine.",
		"Error: A fatal exception has occurred. Program will exit.", "weir-kafka.service: Main process exited, code=exited, status=1/FAILURE",
		"weir-kafka.service: Failed with result 'exit-code'.",
	}}
	if why := p.FailureReason(); !strings.HasSuffix(why, "last log lines: Unrecognized VM option 'UseSerialGCC' | Did you mean '(+/-)UseSerialGC'?") {
		t.Errorf("got %q, want the reason alone", why)
	}
	p.Errors = []string{"[2026-12-20 11:30:00] ERROR Shutdown broker because all log dirs have failed"}
	if why := p.FailureReason(); !strings.HasSuffix(why, "'(+/-)UseSerialGC'?") {
		t.Errorf("got %q, want what the JVM says, and no error from before", why)
	}
	next := p
	next.JournalTail = []string{"java.io.IOException: No space left on device", "	at x.y(Z.java:1)", "Started weir-kafka.service - Kafka broker 2.", "[2026-12-20 11:30:07] INFO starting"}
	if why := next.FailureReason(); !strings.HasSuffix(why, "last log lines: "+p.Errors[0]) {
		t.Errorf("got %q, want the error, and not what the next start says", why)
	}
	next.JournalTail = []string{"an earlier line", "[2026-12-20 11:30:07] INFO KafkaConfig values:", "advertised.listeners = PLAINTEXT://a:9092", "authorizer.class.name =", "(kafka.server.KafkaConfig)"}
	if why := next.FailureReason(); !strings.HasSuffix(why, "last log lines: "+p.Errors[0]) {
		t.Errorf("got %q, want the error, and not the settings of the next start", why)
	}
	p.Errors, p.JournalTail = nil, p.JournalTail[4:]
	if why := p.FailureReason(); !strings.Contains(why, "Main process exited") {
		t.Errorf("got %q, want what there is", why)
	}
}

func TestFailureReason_ToleratesUnexpiredSession(t *testing.T) {
	p := Process{Active: "activating", Sub: "auto-restart", Restarts: 4}
	if p.FailureReason() == "" {
		t.Error("a broker that falls a fourth time is waited for")
	}
	p.Errors = []string{"[2026-12-23 00:32:30,101] ERROR Error while creating ephemeral at /brokers/ids/3, node already exists and owner '72057' does not match current session '72058' (kafka.zk.KafkaZkClient$CheckedEphemeral)"}
	if why := p.FailureReason(); why != "" {
		t.Errorf("given up, though its session ends within 40 s: %s", why)
	}
	if p.Restarts = 10; p.FailureReason() == "" {
		t.Error("waited for without end: two brokers may have one id")
	}
}

func TestSteady_DetectsCrashLoop(t *testing.T) {
	for _, c := range []struct {
		restarts int
		running  time.Duration
		want     bool
	}{
		{0, time.Second, true},
		{1, 6 * time.Second, false},
		{1, 11 * time.Second, true},
		{3, 25 * time.Second, false},
		{53, 6 * time.Second, false},
		{53, time.Minute, false},
		{53, 2 * time.Minute, true},
	} {
		if got := Steady(c.restarts, c.running); got != c.want {
			t.Errorf("%d restarts, the last %s ago: got %t, want %t", c.restarts, c.running, got, c.want)
		}
	}
}

func TestAge(t *testing.T) {
	for _, c := range []struct {
		name        string
		uptime      float64
		activeEnter int64
		want        time.Duration
	}{
		{"running", 100, 40_000_000, time.Minute},
		{"started after the uptime was read", 100, 100_050_000, time.Millisecond},
		{"never started", 100, 0, 0},
		{"virtualized uptime", 100, 9_000_000_000, 0},
	} {
		if got := Age(c.uptime, c.activeEnter); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestDescribeState_SaysHowProcessEnded(t *testing.T) {
	const memory = "killed by SIGKILL, which usually means that the machine or its cgroup ran out of memory"
	for exit, want := range map[string]string{
		"code=killed, status=9/KILL":    memory,
		"code=exited, status=137/n/a":   memory,
		"code=dumped, status=6/ABRT":    "killed by SIGABRT; last log lines: INFO",
		"code=exited, status=1/FAILURE": "exited with code 1; last log lines: INFO",
		"code=unknown":                  "1 automatic restart; last log lines: INFO",
	} {
		p := parse("NRestarts=1\nExit=weir-kafka.service: Main process exited, " + exit + "\n\nINFO\n")
		if got := p.DescribeState(); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want it to end with %q", exit, got, want)
		}
	}
}
