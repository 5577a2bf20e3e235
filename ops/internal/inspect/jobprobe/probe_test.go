package jobprobe

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"weir/jobs/popularity/request"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

const fixture = `mkdir -p job/state/db; touch job/state/db/LOCK; echo 12345678901234567890 >job/http-token; owner=$(id -u); echo x >unit
systemctl() { case $2 in *User) echo "$owner" ;; *FragmentPath*) printf 'User=%s\nFragmentPath=%s/unit\n' "$(id -u)" "$PWD" ;; *) echo "$PWD/job" ;; esac; }
journalctl() { printf '%s' "$JOURNAL"; }
`

func probeAfter(t *testing.T, damage, journal string) (Problem, error) {
	shell := remotetest.New("m").On(remotetest.Any(), func(s remote.Script, _ []byte) (remote.Result, error) {
		c := exec.CommandContext(t.Context(), "sh", "-c", fixture+damage+"\n"+s.Text)
		c.Dir, c.Env = t.TempDir(), append(os.Environ(), "JOURNAL="+journal)
		out, err := c.Output()
		return remote.Result{Stdout: out}, err
	})
	return Run(t.Context(), shell, inventory.Job{Name: "top", Machine: "m", Unit: "weir-job-top.service", Page: &inventory.Page{Access: "token"}}, true)
}

func TestRun(t *testing.T) {
	const (
		start   = "weir-popularity v1: topic t at [b]\n"
		loaded  = "time=1 level=INFO msg=\"state loaded\" state=s\n(page1,2.0)\n"
		exit    = "weir-job-top.service: Main process exited, code=exited, status=1/FAILURE\n"
		rebuild = "`ops job rebuild top`"
	)
	refusal := `time=1 level=ERROR msg=stopped error="` + strings.Repeat(`a \"long\" cause `, 50) + request.RebuildAdvice + "\"\n" + exit
	advising := func(advice string) string { return strings.Replace(refusal, request.RebuildAdvice, "; "+advice, 1) }
	for _, c := range []struct{ name, damage, journal, found, fix string }{
		{"intact", "", start + loaded, "", ""},
		{"unrelated file", "touch job/notes; chmod 0 job/notes", "", "", ""},
		{"missing directory", "rm -r job", "", "job is missing", "`ops repair`"},
		{"empty unit", ": >unit", "", "unit is empty", "`ops repair`"},
		{"wrong owner", "owner=54321", start + refusal, "job has the wrong owner", "chown -hR 54321:"},
		{"wrong mode", "chmod 400 job/state/db/LOCK", "", "db/LOCK has the wrong", "chmod -R u+rwX"},
		{"empty token", ": >job/http-token", "", "too short", "creates a new token"},
		{"refusal at the start", "", start + refusal + start, rebuild + " (or run once with --rebuild if the job is not managed by weir)", rebuild},
		{"refusal after loading", "", start + loaded + refusal + start + loaded, `a "long" cause`, rebuild},
		{"damaged", "", start + strings.Replace(refusal, request.RebuildAdvice, "; "+request.DamageAdvice, 1), "cause", "top --from-snapshots"},
		{"another topic", "", start + advising(request.ChoiceAdvice), "cause", "top --keep-totals --from"},
		{"fenced", "", start + advising(request.FencedAdvice), "cause", "top --keep-totals`"},
		{"recovered", "", start + refusal + start + loaded, "", ""},
		{"killed after a recovery", "", start + refusal + start + loaded + exit, "", ""},
		{"another error", "", start + "time=1 level=ERROR msg=failed error=\"no space\" next=\"free it\"\n" + exit, "no space; free it", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			matches := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
			if got, err := probeAfter(t, c.damage, c.journal); err != nil || !matches(got.Found, c.found) || !matches(got.Fix, c.fix) {
				t.Errorf("got %+v and %v, want %q with the fix %q", got, err, c.found, c.fix)
			}
		})
	}
}

func TestRun_FailsIfAToolFails(t *testing.T) {
	for _, tool := range []string{"systemctl", "find", "journalctl"} {
		if got, err := probeAfter(t, tool+"() { return 1; }", ""); err == nil {
			t.Errorf("%s: got %+v, want an error", tool, got)
		}
	}
}

// provision must not import the jobs.
func TestTakeOverRequest_HasOneName(t *testing.T) {
	if job.TakeOverRequest != request.TakeOver {
		t.Errorf("got %s in an update, want %s", job.TakeOverRequest, request.TakeOver)
	}
}
