package kafkatest

import (
	"fmt"
	"time"

	"weir/provision/kafka/cluster"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// MachineAhead returns a machine whose clock is ahead of this host's.
func MachineAhead(by time.Duration) remote.Runner {
	printTime := func(remote.Script, []byte) (remote.Result, error) {
		return remote.Result{Stdout: fmt.Appendf(nil, "clock\t%d\n", time.Now().Add(by).Unix())}, nil
	}
	return remotetest.New("m").On(remotetest.Step(cluster.ClockStep), printTime)
}
