package machines

import (
	"testing"
	"time"

	"weir/ops/internal/machines/rollcmd"
)

func TestResumeCommand_KeepsSelection(t *testing.T) {
	for want, f := range map[string]rollFlags{
		"ops roll":                           {Options: rollcmd.Options{StartOver: true, Reason: "new kernel"}, yes: true},
		"ops roll --hdfs --only a,b":         {Options: rollcmd.Options{Component: "hdfs", Only: []string{"a", "b"}}},
		"ops roll --spark --timeout 1m0s":    {Options: rollcmd.Options{Component: "spark", Timeout: time.Minute}},
		"ops roll --zookeeper --controllers": {Options: rollcmd.Options{ZooKeeper: true, Controllers: true}},
		"ops roll --reboot --if-required":    {Options: rollcmd.Options{Reboot: true, IfRequired: true}},
		"ops roll --allow-under-replicated":  {underReplicated: true},
	} {
		if got := f.resumeCommand(); got != want {
			t.Errorf("%+v: got %q, want %q", f, got, want)
		}
	}
}
