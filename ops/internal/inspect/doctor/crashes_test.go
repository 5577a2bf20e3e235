package doctor

import (
	"os/exec"
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
	"weir/provision/machine/unit"
)

func TestCrashFix(t *testing.T) {
	const outOfMemory = "Terminating due to java.lang.OutOfMemoryError: Metaspace"
	for _, c := range []struct {
		report      Report
		cause, want string
	}{
		{Report{}, outOfMemory, "raise the service's heap"},
		{Report{needsUpdate: true, UnappliedEdits: []string{"kafka.jvmOptions"}}, outOfMemory, "correct or revert its edits (kafka.jvmOptions)"},
		{Report{damaged: []string{"m1"}}, "java.nio.file.AccessDeniedException: /data/orders-0/leader-epoch-checkpoint", "repair the damaged files first"},
		{Report{}, "Error while reading checkpoint file /data/orders-0/leader-epoch-checkpoint", "mv /data/orders-0/leader-epoch-checkpoint "},
		{Report{}, "Error while reading checkpoint file /data/../etc/orders-0/leader-epoch-checkpoint", "`ops repair`"},
		{Report{}, "java.lang.UnsupportedClassVersionError: kafka/Kafka", "install a newer Java"},
		{Report{}, "Caused by: java.net.BindException: Cannot assign requested address", "its address"},
		{Report{}, "", "`ops repair`"},
	} {
		got := c.report.crashFix("m1", []string{"/data"}, c.cause, unit.Exit{Code: 1})
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", c.cause, got, c.want)
		}
	}
}

func TestCrashFix_AdvisesNoRepairOnceTheFileIsBack(t *testing.T) {
	const cause = "Caused by: java.nio.file.AccessDeniedException: /data/cleaner-offset-checkpoint"
	got := new(Report).crashFix("m", []string{"/data"}, cause, unit.Exit{Code: 1})
	if !strings.Contains(got, "wait until") {
		t.Errorf("got %q, want the advice to wait", got)
	}
}

func TestCrashFix_AdvisesNoRepairAfterSignal(t *testing.T) {
	for signal, want := range map[string]string{"SIGKILL": "add memory", "SIGABRT": "signal"} {
		got := new(Report).crashFix("m", nil, "", unit.Exit{Signal: signal})
		if !strings.Contains(got, want) || strings.Contains(got, "ops repair") {
			t.Errorf("%s: got %q, want %q and no repair", signal, got, want)
		}
	}
}

func TestRecentCrash_NamesSignalAndMemory(t *testing.T) {
	var r Report
	r.recentCrash(status.Machine{Name: "m"}, status.Service{Unit: "u", Restarts: 1}, unit.Exit{Signal: "SIGKILL"})
	got := r.Findings[0]
	if got.State != Advice || !strings.Contains(got.Found, "SIGKILL") || !strings.Contains(got.Fix, "memory") {
		t.Errorf("got %+v, want advice about SIGKILL and memory", got)
	}
}

func TestCrashesScript_IgnoresCauseOfEarlierCrash(t *testing.T) {
	const cause = "java.lang.OutOfMemoryError: Metaspace"
	const exit = "\nu: Main process exited, code=killed, status=9/KILL\n"
	for journal, want := range map[string]string{
		cause:                        cause,
		cause + exit + "INFO start":  cause,
		cause + exit + "INFO" + exit: "",
		"INFO" + exit + cause + exit: cause,
	} {
		script := "unit=u journal=$1\njournalctl() { echo \"$journal\"; }\n" + crashesScript
		out, err := exec.CommandContext(t.Context(), "sh", "-c", script, "sh", journal).Output()
		if got := strings.TrimSpace(string(out)); got != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", journal, got, err, want)
		}
	}
}
