package verify

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/opsconn"
	"weir/provision/remote"
	"weir/testenv/golden"
)

func TestConsoleScripts_Golden(t *testing.T) {
	c := &checker{cluster: article()}
	trip := &trip{prefix: "console 1700000000-abc ", key: "1700000000-abc", partition: 2, from: 41}
	golden.Compare(t, "producer.sh", trip.producerScript(c))
	golden.Compare(t, "consumer.sh", trip.consumerScript(c))
}

// tools creates a fake Kafka installation whose console tools are the given scripts.
func tools(t *testing.T, producer, consumer string) *checker {
	t.Helper()
	c := &checker{cluster: article()}
	c.cluster.Kafka.Home = filepath.Join(t.TempDir(), "kafka with a blank")
	bin := filepath.Join(c.cluster.Kafka.Home, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, script := range map[string]string{"kafka-console-producer.sh": producer, opsconn.ConsoleConsumer: consumer} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func sh(t *testing.T, script, stdin string) (stdout, stderr string, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var out, errs strings.Builder
	cmd := exec.CommandContext(ctx, "sh", "-c", script)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &out, &errs
	cmd.WaitDelay = time.Second
	err = cmd.Run()
	return out.String(), errs.String(), err
}

func TestConsumerScript_StopsAfterLastMessage(t *testing.T) {
	// The fake consumer mixes in unrelated lines and then keeps running, like the real one.
	c := tools(t, "", `i=0; while [ $i -lt 30 ]; do echo "another run"; echo "console me $i"; i=$((i+1)); done; exec sleep 600`)
	c.timeoutFactor = 100 // unless the script stops the consumer, it outlasts the deadline of sh
	trip := &trip{prefix: "console me ", received: newTally(consoleMessages)}
	out, errs, err := sh(t, trip.consumerScript(c), "")
	if err != nil {
		t.Fatalf("%v: %s", err, errs)
	}
	if got := strings.Count(out, "console me "); got != consoleMessages || strings.Contains(out, "another") {
		t.Errorf("got %d of %d messages:\n%s", got, consoleMessages, out)
	}
}

func TestConsumerScript_ForwardsStderrOnFailure(t *testing.T) {
	c := tools(t, "", `echo "java: command not found" >&2; exit 127`)
	out, errs, err := sh(t, (&trip{prefix: "console me "}).consumerScript(c), "")
	if err != nil || out != "" || !strings.Contains(errs, "java: command not found") {
		t.Errorf("got %q, %q, %v; want its last words on standard error", out, errs, err)
	}
}

// The fake consumer exits with 124 to simulate timeout(1).
func TestConsumerScript_TimeoutIsNotMessageLoss(t *testing.T) {
	c := tools(t, "", `echo "console me 0"; exit 124`)
	out, _, err := sh(t, (&trip{prefix: "console me "}).consumerScript(c), "")
	var ended *exec.ExitError
	if out != "console me 0\n" || !errors.As(err, &ended) || ended.ExitCode() != 124 {
		t.Errorf("got %q, %v; want what came, and exit code 124", out, err)
	}
	some := newTally(consoleMessages)
	some.add(0)
	late := trip{producer: "node1", consumer: "node2", received: some, stored: consoleMessages, consumeErr: &remote.CommandError{ExitCode: 124}}
	if got := c.evalTrip(&late); len(got) != 1 || got[0].Late != report.AllBrokers || !strings.Contains(got[0].Found, "timed out after 22 s") {
		t.Errorf("got %+v, want that time ran out", got)
	}
}

func TestProducerScript_PropagatesFailure(t *testing.T) {
	c := tools(t, `cat >/dev/null; echo "no java" >&2; exit 2`, "")
	if _, errs, err := sh(t, (&trip{}).producerScript(c), "k:v\n"); err == nil || !strings.Contains(errs, "no java") {
		t.Errorf("got %v, %q; want a failure that says why", err, errs)
	}
}

// The fake tool acts like a JVM: it writes a class archive on exit and crashes on a corrupt one. The test
// controls the archive directory and the load average.
func TestProducerScript_CreatesAndReusesClassArchive(t *testing.T) {
	dir := t.TempDir()
	home := filepath.Join(dir, "java")
	for _, d := range []string{"bin", "lib/server"} {
		if err := os.MkdirAll(filepath.Join(home, d), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for _, file := range []string{"bin/java", "lib/server/libjvm.so"} {
		if err := os.WriteFile(filepath.Join(home, file), []byte("#!/bin/sh\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("JAVA_HOME", home)
	t.Setenv("KAFKA_OPTS", "-Dmine=1")
	c := tools(t, `cat >/dev/null; echo "$KAFKA_OPTS" >&2
for word in $KAFKA_OPTS; do case $word in
-XX:ArchiveClassesAtExit=*) echo whole >"${word#*=}" ;;
-XX:SharedArchiveFile=*) [ "$(cat "${word#*=}")" = whole ] || exit 134 ;;
esac; done`, "")
	if err := os.Mkdir(filepath.Join(c.cluster.Kafka.Home, "libs"), 0o755); err != nil {
		t.Fatal(err)
	}
	busy := func(load string) {
		if err := os.WriteFile(filepath.Join(dir, "loadavg"), []byte(load+" 0.10 0.10 1/100 4711\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	run := func(create bool) (stderrText string, err error) {
		c.archives = create
		script := strings.NewReplacer("/var/tmp/weir-", dir+"/weir-", "/proc/loadavg", dir+"/loadavg").Replace((&trip{}).producerScript(c))
		_, stderrText, err = sh(t, script, "k:v\n")
		return stderrText, err
	}
	archives := func() []string {
		found, err := filepath.Glob(filepath.Join(dir, "weir-*", "*"))
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	want := func(step, option string, create bool, kept int) {
		t.Helper()
		stderrText, err := run(create)
		if err != nil || !strings.HasPrefix(stderrText, "-Dmine=1") || option != "" && !strings.Contains(stderrText, option) || option == "" && strings.Contains(stderrText, "-XX") {
			t.Errorf("%s: got options %q, %v; want %q among them", step, stderrText, err, option)
		}
		if got := archives(); len(got) != kept {
			t.Errorf("%s: there are %q, want %d archives", step, got, kept)
		}
	}
	busy("10000.25")
	want("no archive, busy machine", "", true, 0)
	busy("0.25")
	want("no archive, creation disabled", "", false, 0)
	want("no archive", "-XX:ArchiveClassesAtExit=", true, 1)
	want("existing archive", "-XX:SharedArchiveFile=", false, 1)
	if err := os.WriteFile(filepath.Join(home, "lib/server/libjvm.so"), []byte("another build"), 0o755); err != nil {
		t.Fatal(err)
	}
	want("different JVM", "-XX:ArchiveClassesAtExit=", true, 2)
	for _, archive := range archives() {
		if err := os.WriteFile(archive, []byte("wh"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if stderrText, err := run(true); err == nil || len(archives()) != 1 {
		t.Errorf("Java crashed with an archive: got %q, %v, and there are %q; want it gone", stderrText, err, archives())
	}
	want("after a JVM crash", "-XX:ArchiveClassesAtExit=", true, 2)
}

func TestEvalTrip_BlamesCorrectMachine(t *testing.T) {
	all := newTally(consoleMessages)
	for seq := range consoleMessages {
		all.add(seq)
	}
	some := newTally(consoleMessages)
	some.add(0)
	tests := []struct {
		name    string
		trip    trip
		machine string
		found   string
	}{
		{"success", trip{received: all, stored: consoleMessages}, "", ""},
		{"the producer failed", trip{received: some, produceErr: &remote.CommandError{Machine: "node1", ExitCode: 1, Stderr: "no java"}}, "node1", "no java"},
		{"the producer timed out", trip{received: some, produceErr: &remote.CommandError{Machine: "node1", ExitCode: 124}}, "node1", "timed out after 22 s"},
		{"the producer exited 0 and sent too few", trip{received: some, stored: 3}, "node1", "the topic contains 3 of the 30 messages sent by the console producer"},
		{"the topic has too many messages", trip{received: all, stored: consoleMessages + 1}, "node1", "contains 31 of the 30"},
		{"the consumer failed", trip{received: some, stored: consoleMessages, consumeErr: errors.New("lost connection")}, "node2", "lost connection"},
		{"the consumer exited 0 and showed too few", trip{received: some, stored: consoleMessages}, "node2", "29 lost"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.trip.producer, tt.trip.consumer = "node1", "node2"
			got := (&checker{cluster: article()}).evalTrip(&tt.trip)
			switch {
			case tt.found == "" && len(got) > 0:
				t.Errorf("got %+v, want nothing", got)
			case tt.found != "" && (len(got) != 1 || got[0].Machine != tt.machine || !strings.Contains(got[0].Found, tt.found)):
				t.Errorf("got %+v, want one finding on %s that says %q", got, tt.machine, tt.found)
			}
		})
	}
}
