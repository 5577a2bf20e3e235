package doctor

import (
	"strings"
	"testing"

	"weir/ops/internal/inspect/status"
)

func TestJava_SuggestsRestartOfService(t *testing.T) {
	for service, want := range map[string]string{
		"kafka": "`ops roll --if-required`", "controller": "`ops roll --if-required`", "zookeeper": "`ops roll --if-required --zookeeper`",
		"datanode": "`ops roll --if-required --hdfs`", "connect": "`ops roll --if-required --connect`", "totals": "`ops job restart totals`",
	} {
		on := func(machine string, p *status.Process) status.Machine {
			return status.Machine{Name: machine, Services: []status.Service{{Component: service, Unit: "u", Process: p}}}
		}
		var r Report
		r.Java([]status.Machine{on("a", &status.Process{}), on("b", &status.Process{JavaReplaced: true}), on("c", nil)})
		if f := r.Findings; len(f) != 1 || !strings.HasPrefix(f[0].Found, "u on b runs") || !strings.HasSuffix(f[0].Fix, want) {
			t.Errorf("%s: got %+v, want advice for b to run %s", service, f, want)
		}
	}
}
