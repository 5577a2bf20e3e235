package jobprobe

import (
	"os"
	"os/exec"
	"testing"

	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestOutcomeAfter(t *testing.T) {
	const (
		start   = "weir-popularity v1: topic t at [b]\n"
		running = "time=1 level=INFO msg=running topic=t\n"
		loaded  = "time=1 level=INFO msg=\"state loaded\" state=s\n"
		exit    = "weir-job-top.service: Main process exited, code=exited, status=1/FAILURE"
		refusal = "time=1 level=ERROR msg=stopped error=\"no; run `ops job rebuild NAME`\"\n" + exit + "\n"
	)
	for _, c := range []struct {
		name, journal string
		want          Outcome
	}{
		{"nothing yet", "", Outcome{}},
		{"starting", start, Outcome{}},
		{"running", start + "(page1,2.0)\n" + running, Outcome{Running: true}},
		{"a released version", start + loaded, Outcome{Running: true}},
		{"the previous process", running + refusal + start, Outcome{}},
		{"refused, then restarted", start + refusal + start + running, Outcome{Exit: "no; run `ops job rebuild top`"}},
		{"the program cannot run", exit + "\n" + exit, Outcome{Exit: exit}},
	} {
		shell := remotetest.New("m").On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
			sh := exec.CommandContext(t.Context(), "sh", "-c", `journalctl() { printf %s "$JOURNAL"; }`+"\n"+s.Text)
			sh.Env = append(os.Environ(), "JOURNAL="+c.journal)
			out, err := sh.Output()
			return remote.Result{Stdout: out}, err
		})
		got, err := OutcomeAfter(t.Context(), shell, inventory.Job{Name: "top", Unit: "weir-job-top.service"}, "s=1")
		if err != nil || got != c.want {
			t.Errorf("%s: got %+v and %v, want %+v", c.name, got, err, c.want)
		}
	}
}
