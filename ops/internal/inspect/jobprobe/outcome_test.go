package jobprobe

import (
	"os"
	"os/exec"
	"testing"

	"weir/jobs/popularity/request"
	"weir/provision/inventory"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

func TestOutcome(t *testing.T) {
	const systemctl = `systemctl() { printenv "${2#--property=}"; }` + "\n"
	running := request.Outcome{Running: true}
	silent := request.Outcome{Error: "it exited without reporting an outcome"}
	for _, c := range []struct {
		name, state, restarts string
		reported, want        request.Outcome
	}{
		{name: "starting", state: "active", restarts: "0"},
		{name: "running", state: "active", restarts: "0", reported: running, want: running},
		{name: "killed", state: "active", restarts: "1", want: silent},
		{name: "stopped", state: "inactive", restarts: "0", want: silent},
		{
			name: "refused, then restarted", state: "active", restarts: "1",
			reported: request.Outcome{Error: "no;\n run `ops job rebuild NAME`"},
			want:     request.Outcome{Error: "no; run `ops job rebuild top`"},
		},
	} {
		dir := t.TempDir()
		if c.reported != (request.Outcome{}) {
			if err := request.Report(dir, c.reported); err != nil {
				t.Fatal(err)
			}
		}
		shell := remotetest.New("m").On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
			sh := exec.CommandContext(t.Context(), "sh", "-c", systemctl+s.Text)
			sh.Env = append(os.Environ(), "ActiveState="+c.state, "NRestarts="+c.restarts, "WorkingDirectory="+dir)
			out, err := sh.Output()
			return remote.Result{Stdout: out}, err
		})
		got, err := Outcome(t.Context(), shell, inventory.Job{Name: "top", Unit: "weir-job-top.service"})
		if err != nil || got != c.want {
			t.Errorf("%s: got %+v and %v, want %+v", c.name, got, err, c.want)
		}
	}
}
