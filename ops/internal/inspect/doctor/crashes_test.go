package doctor

import (
	"strings"
	"testing"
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
		{Report{}, "", "`ops repair`"},
	} {
		if got := c.report.crashFix("m1", []string{"/data"}, c.cause); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q in it", c.cause, got, c.want)
		}
	}
}

func TestCrashFix_AdvisesNoRepairOnceTheFileIsBack(t *testing.T) {
	got := new(Report).crashFix("m", []string{"/data"}, "Caused by: java.nio.file.AccessDeniedException: /data/cleaner-offset-checkpoint")
	if !strings.Contains(got, "wait until") {
		t.Errorf("got %q, want the advice to wait", got)
	}
}
