package machine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/testenv/golden"
)

// brokerWithTrial returns the state of a broker that has a Trial.
func brokerWithTrial() State {
	s := broker()
	s.Services[0].Trial = &Trial{
		Program: "kafka-storage.sh", Args: []string{"info", "-c"},
		Config: "/etc/weir/kafka/server.properties", DataKey: "log.dirs", DataFile: File{Path: "meta.properties", Content: "version=0\n"},
	}
	for i, f := range s.Files {
		if strings.HasPrefix(f.Path, UnitDir) {
			s.Files[i].Content = `[Unit]
Wants=weir-zookeeper.service

[Service]
User=weir-kafka
WorkingDirectory=/var/lib/weir/kafka
Environment="KAFKA_HEAP_OPTS=-Xms6g -Xmx6g"
Environment="KAFKA_LOG4J_OPTS=-Dlog4j.configuration=file:/etc/weir/kafka/log4j.properties"
ExecStart=/opt/weir/kafka/current/bin/kafka-server-start.sh /etc/weir/kafka/server.properties
Restart=on-failure
PrivateTmp=yes

[Install]
WantedBy=multi-user.target
`
		}
	}
	return s
}

func TestTryScript_UsesServiceSandbox(t *testing.T) {
	want := brokerWithTrial()
	is := settled(want)
	delete(is.Files, "/etc/weir/kafka/server.properties")
	script := tryScript(Diff("weir-1", want, is))
	golden.Compare(t, "try.sh", strings.TrimPrefix(script, tryFunctions))
	if script == "" || strings.Contains(script, "weir-zookeeper.service") || strings.Contains(script, "-Xms") {
		t.Errorf("the trial starts another service, or takes the memory of the server that runs:\n%s", script)
	}
}

func TestTryScript_PreservesSecretFilePermissions(t *testing.T) {
	want := brokerWithTrial()
	want.Files[0].Group, want.Files[0].Mode, want.Files[0].Content = "weir-kafka", 0o640, "broker.id=0\nssl.key.password=hush\n"
	is := settled(want)
	delete(is.Files, want.Files[0].Path)
	delete(is.Users, "weir-kafka")
	plan := Diff("weir-1", want, is)
	before, _, found := strings.Cut(tryScript(plan), "broker.id=0")
	if made := "install -o root -g weir-kafka -m 0640 /dev/null /run/weir/try/weir-kafka.service/server.properties\n"; !found || !strings.Contains(before, made) {
		t.Errorf("the copy is not closed before it is written:\n%s", before)
	}
	shown, err := Scripts(t.Context(), plan, "anna", nil)
	if text := fmt.Sprint(shown); err != nil || !strings.Contains(text, "ssl.key.password=[secret]") || strings.Contains(text, "hush") {
		t.Errorf("the scripts for a person to read have the secret, or none at all: %v\n%s", err, text)
	}
}

func TestTryScript_SkipsUnchangedServices(t *testing.T) {
	want := brokerWithTrial()
	is := settled(want)
	if script := tryScript(Diff("weir-1", want, is)); script != "" {
		t.Errorf("a machine that is as it should be: got\n%s", script)
	}
	is.Services[want.Services[0].Unit] = ObservedService{Load: "loaded", Active: "inactive", Sub: "dead", Enabled: true}
	if script := tryScript(Diff("weir-1", want, is)); script != "" {
		t.Errorf("a service that was stopped, and has no new file: got\n%s", script)
	}
}

func TestTry_ReportsServerErrorMessage(t *testing.T) {
	dir := t.TempDir()
	for stderr, want := range map[string]string{
		"Exception in thread \"main\" java.lang.IllegalArgumentException: requirement failed: broker.id must be less\n\tat scala.Predef": "requirement failed: broker.id must be less\n",
		"Unrecognized VM option 'NoSuchOption'\nError: Could not create the Java Virtual Machine.\n":                                     "Unrecognized VM option 'NoSuchOption'\n",
	} {
		text := strings.ReplaceAll(tryFunctions, "journalctl", "false") + "cat >'" + dir + "/errors' <<'END'\n" + stderr + "\nEND\nreason '" + dir + "' weir-test.service"
		res, err := localRunner{}.Run(t.Context(), remote.Script{Text: text})
		if err != nil || string(res.Stdout) != want {
			t.Errorf("got %q, %v; want %q", res.Stdout, err, want)
		}
	}
}

func TestTry_CutOffIsNotTrialError(t *testing.T) {
	want := brokerWithTrial()
	is := settled(want)
	delete(is.Files, "/etc/weir/kafka/server.properties")
	plan := Diff("weir-1", want, is)
	ctx, interrupt := context.WithCancel(t.Context())
	for _, c := range []struct {
		name    string
		answer  remotetest.Responder
		refused bool
	}{
		{"the new service does not start", remotetest.Exit(1, "weir-kafka.service: Unrecognized VM option"), true},
		{"the connection broke", func(remote.Script, []byte) (remote.Result, error) {
			return remote.Result{}, &remote.CommandError{Machine: "weir-1", Step: "try", ExitCode: -1, Err: &remote.LostError{Err: io.EOF}}
		}, false},
		{"interrupted by the user", func(remote.Script, []byte) (remote.Result, error) {
			interrupt()
			return remote.Result{}, &remote.CommandError{Machine: "weir-1", Step: "try", ExitCode: 143, Err: context.Canceled}
		}, false},
	} {
		err := Try(ctx, remotetest.New("weir-1").On(remotetest.Any(), c.answer), plan)
		if _, refused := errors.AsType[*TrialError](err); err == nil || refused != c.refused {
			t.Errorf("%s: got %v; want a refusal: %t", c.name, err, c.refused)
		}
	}
}

func TestCheck_ReturnsWarnings(t *testing.T) {
	want := brokerWithTrial()
	want.Precheck = &Precheck{Script: "true\n"}
	r := remotetest.New("weir-1").On(remotetest.Any(), remotetest.Stdout("noise\nwarning: not checked\n"))
	if got, err := Check(t.Context(), r, Diff("weir-1", want, Observed{})); err != nil || !slices.Equal(got, []string{"not checked"}) {
		t.Errorf("got %q and %v, want one warning", got, err)
	}
}

func TestPlan_FindsNothingOnlyOnBareMachine(t *testing.T) {
	want := brokerWithTrial()
	installed := settled(want)
	for name, c := range map[string]struct {
		is   Observed
		bare bool
	}{
		"nothing":  {Observed{}, true},
		"manifest": {Observed{Manifests: installed.Manifests}, false},
		"data":     {Observed{Directories: installed.Directories}, false},
		"service":  {Observed{Services: installed.Services}, false},
	} {
		if got := Diff("weir-1", want, c.is).FindsNothing(); got != c.bare {
			t.Errorf("%s: got %t, want %t", name, got, c.bare)
		}
	}
}
