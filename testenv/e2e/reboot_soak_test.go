//go:build soak

package e2e

import (
	"bytes"
	"fmt"
	"testing"

	"weir/testenv"
)

// A rolling reboot is killed while one machine is down. The next one starts that machine and reboots only the
// remaining ones.
func TestRollingReboot_RebootsEachMachineOnceWhenInterrupted_Soak(t *testing.T) {
	p := cluster(t)
	l := startLoad(t, "rebooted", brokers)
	before := bootTimes(t)
	var output bytes.Buffer
	cmd := p.command(t.Context(), "roll", "--reboot", "--yes", "--stack", stackName)
	cmd.Stdout, cmd.Stderr = &output, &output
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	off := ""
	eventually(t, "the first machine is off", func() bool {
		for i := range brokers {
			name := fmt.Sprintf("weir-%d", i+1)
			if status, err := testenv.Inspect(t.Context(), stackName, name); err == nil && !status.Running {
				off = name
			}
		}
		return off != ""
	})
	if err := p.killAll(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // returns an error because the process was killed

	r := p.mustOps(t, 0, "roll", "--reboot", "--yes", "--stack", stackName)
	wantAll(t, r.stdout, "cluster "+stackName+": ")
	for i, at := range bootTimes(t) {
		if at == before[i] {
			t.Errorf("weir-%d did not reboot\n%s%s", i+1, output.String(), r.all())
		}
	}
	shown := p.mustOps(t, 0, "runs", "show", "last", "--stack", stackName).stdout
	wantAll(t, shown, "2 steps on 2 machines")
	wantNone(t, shown, "restart machine "+off)
	l.finish(t)
	if moved := unpreferred(t, brokers); len(moved) > 0 {
		t.Errorf("not led by their preferred leaders: %v", moved)
	}
}
