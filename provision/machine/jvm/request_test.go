package jvm

import (
	"errors"
	"net"
	"testing"
	"time"

	"weir/provision/fleet/rollout"
	"weir/testenv/child"
)

func TestRequest_ConnectionRefusedMeansStarting(t *testing.T) {
	address := child.Address(t)
	err := Request(t.Context(), &net.Dialer{}, time.Minute, "GET", "http://"+address+"/jmx?qry=a", nil)
	unreachable, ok := errors.AsType[*UnreachableError](err)
	if want := address + " is unreachable: connection refused"; !ok || err.Error() != want || !unreachable.Starting() {
		t.Errorf("got %v, want %s", err, want)
	}
	if got := (rollout.Event{Step: rollout.Healthy, Phase: rollout.Waiting, Err: err}).Reason(); got != "the servers are still starting" {
		t.Errorf("who waits reads %q", got)
	}
}
