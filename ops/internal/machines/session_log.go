package machines

import (
	"cmp"
	"fmt"
	"strings"

	"weir/ops/internal/inspect/supportbundle"
	"weir/ops/internal/machines/exec"
	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/workstation/runlog"
)

// redactArgs masks the cluster's SSH secrets, and anything that is named like a secret, in the logged command line.
func (a commands) redactArgs(cluster inventory.Cluster) {
	var known runlog.Masker
	known.AddSecrets(cluster.Secrets()...)
	a.Args = []string{supportbundle.MaskedByName(known.Text(strings.Join(a.Args, " ")))}
}

// logCommand logs how a command or a shell ended on a machine. It omits the output, which may contain secrets.
func logCommand(log *runlog.Log, kind string, o exec.Outcome) {
	if o.ExitCode >= 0 {
		step := machine.Step{Phase: machine.Switch, Action: "run", Kind: kind, Target: "on " + o.Machine, Detail: fmt.Sprintf("exit code %d", o.ExitCode)}
		log.Write(runlog.Entry{Step: &runlog.Step{Machine: o.Machine, Step: step, Seconds: o.Seconds}})
		return
	}
	log.Write(runlog.Entry{Failure: &runlog.Failure{Machine: o.Machine, Error: cmp.Or(o.Error, "the "+kind+" did not exit")}})
}
