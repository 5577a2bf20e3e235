package verify

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/inspect/status"
)

func TestCleanerScript_FindsCurrentMarks(t *testing.T) {
	const (
		started = "100.5 m kafka[1]: [t] INFO Starting the log cleaner (kafka.log.LogCleaner)\n"
		loaded  = "100.1 m kafka[1]: [t] INFO Loaded 3 logs in 25ms (kafka.log.LogManager)\n"
	)
	mark := func(partition string) string {
		return "200.7 m kafka[1]: [t] WARN [kafka-log-cleaner-thread-0]: Unexpected exception thrown when cleaning log Log(dir=/d). Marking its partition (" + partition + ") as uncleanable (logger)\n"
	}
	dir := t.TempDir()
	write := func(name, text string, modified int64) {
		path := filepath.Join(dir, name)
		for _, err := range []error{os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o700), os.Chtimes(path, time.Time{}, time.Unix(modified, 0))} {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	write("disk 2/old.topic-1/partition.metadata", "", 150)
	write("disk 2/recreated-0/partition.metadata", "", 250)
	write("bin/systemctl", "#!/bin/sh\n", 0)
	write("bin/journalctl", "#!/bin/sh\nprintf %s \"$JOURNAL\"\n", 0)
	for i, name := range []string{"java", "kafka-scheduler", "kafka-log-clean", "kafka-l..read-1"} {
		write("proc/7/task/"+string(rune('1'+i))+"/comm", name+"\n", 0)
	}
	script := cleanerScriptFor(status.Service{PID: 7, Unit: "u"}, []string{dir + "/disk 1", dir + "/disk 2"}, time.Hour)
	for name, c := range map[string]struct {
		journal  string
		want     []string
		complete bool
	}{
		"healthy":              {started + loaded, nil, true},
		"marked":               {mark("old.topic-1") + started + loaded, []string{"old.topic-1"}, true},
		"deleted or recreated": {mark("deleted-0") + mark("recreated-0") + started + loaded, nil, true},
		"rotated journal":      {mark("old.topic-1") + started, []string{"old.topic-1"}, false},
		"silenced logger":      {loaded, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			sh := exec.CommandContext(t.Context(), "sh", "-c", strings.ReplaceAll(script, "/proc/", dir+"/proc/"))
			sh.Env = []string{"PATH=" + dir + "/bin:" + os.Getenv("PATH"), "JOURNAL=" + c.journal}
			out, err := sh.Output()
			var got cleanerState
			if err != nil || got.parse(out) != nil || got.threads != 2 || !slices.Equal(got.uncleanable, c.want) || got.complete != c.complete {
				t.Errorf("got %+v from %q, %v; want 2 threads, %q and complete = %v", got, out, err, c.want, c.complete)
			}
		})
	}
}

func TestCleanerState_Evaluate(t *testing.T) {
	for name, c := range map[string]struct {
		state cleanerState
		want  string
		warns bool
	}{
		"healthy":         {cleanerState{threads: 1, configured: 1, complete: true}, "", false},
		"disabled":        {cleanerState{complete: true}, "", false},
		"one thread died": {cleanerState{threads: 1, configured: 2, complete: true}, "the log cleaner has died: 1 of 2 threads are running", false},
		"unnamed threads": {cleanerState{threads: -1, configured: 1, complete: true}, "cannot check the log cleaner's threads: /proc does not show the names of the broker's threads", false},
		"in the journal":  {cleanerState{uncleanable: []string{"a-0"}}, "the log cleaner has marked 1 partition as uncleanable: a-0", false},
		"in the metrics":  {cleanerState{counted: 2, complete: true}, "the log cleaner has marked 2 partitions as uncleanable", false},
		"partly in both":  {cleanerState{counted: 2, uncleanable: []string{"a-0"}, complete: true}, "the log cleaner has marked 2 partitions as uncleanable, including a-0", false},
		"rotated journal": {cleanerState{threads: 1, configured: 1}, "", true},
	} {
		t.Run(name, func(t *testing.T) {
			var r recorder
			c.state.evaluate("m", &r)
			got := ""
			for _, f := range r.findings {
				got += f.Found
			}
			if got != c.want || (len(r.warnings) > 0) != c.warns {
				t.Errorf("got %q with warnings %q, want %q", got, r.warnings, c.want)
			}
		})
	}
}
