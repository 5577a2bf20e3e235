package machine

import (
	"testing"

	"weir/provision/remote"
	"weir/provision/remote/remotetest"
)

// This test runs the script in a real shell on the local host.
func TestReadBoot_MatchesLocalBootID(t *testing.T) {
	pool := remote.NewPool()
	t.Cleanup(func() { _ = pool.Close() })
	is, err := ReadBoot(t.Context(), pool.On(remotetest.Start(t, remotetest.Config{Name: "a"}).Host()))
	if err != nil || is.ID != ThisBoot() || !bootID.MatchString(is.ID) {
		t.Errorf("got %+v, %v; want the id %q", is, err, ThisBoot())
	}
	if is.Required != "yes" && is.Required != "no" && is.Required != "unknown" {
		t.Errorf("whether a reboot is required is %q", is.Required)
	}
}
