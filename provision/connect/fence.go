package connect

import (
	"context"
	_ "embed"
	"fmt"
	"slices"

	"weir/provision/machine"
	"weir/provision/machine/jvm"
	"weir/provision/machine/systemd"
	"weir/provision/remote"
	"weir/provision/remote/address"
)

// The fence keeps a worker from starting after a boot if it has missed a change of the plugins or of a connector's secrets,
// because it would take over tasks that it cannot run.
var (
	//go:embed Fence.java
	fenceSource string
	//go:embed fence.sh
	fenceScript string
)

const (
	// admittedFile exists once the worker may start. A reboot removes it.
	admittedFile = "/run/weir-connect.admitted"
	// The fence is a drop-in that the worker does not watch, so that a change of its peers restarts nothing.
	fenceDir    = machine.UnitDir + "/" + Unit + ".d"
	fenceDropIn = "[Service]\nExecCondition=+%s\n"
)

// addFence adds the drop-in, which runs the supervisor's script with the other workers' addresses.
func (s Spec) addFence(state *machine.State, on jvm.Node) {
	script := sourceFile("fence.sh", fenceScript)
	command := slices.Concat([]string{"/bin/sh", script.Path, admittedFile}, s.supervisorCommand("fence"))
	for _, peer := range s.Workers {
		if peer.Machine != on.Machine {
			command = append(command, address.WithPort(peer.Address, s.Port))
		}
	}
	state.Directories = append(state.Directories, machine.Directory{Path: fenceDir, Owner: "root", Group: "root", Mode: 0o755})
	state.Files = append(state.Files, script, public(fenceDir+"/weir-fence.conf", fmt.Sprintf(fenceDropIn, systemd.CommandLine(command))))
}

// admit lets the machine's worker start, although it may differ from the others until they have been changed too.
func admit(ctx context.Context, r remote.Runner) error {
	_, err := r.Run(ctx, remote.Script{Step: "admit the Connect worker", Text: "touch " + remote.Quote(admittedFile) + "\n", Root: true})
	return err
}
