package lifecycle

import (
	"testing"

	"weir/provision/fleet"
	"weir/provision/machine"
	"weir/provision/remote"
)

func TestRetainedDataNote_DoesNotPromiseDataOfRemovedContainers(t *testing.T) {
	state := machine.State{Directories: []machine.Directory{{Path: "/data", Data: true}}}
	for container, want := range map[bool]string{
		false: "data is kept in /data on m1",
		true:  "data is kept in /data on m1, except in containers that are removed",
	} {
		leaving := map[string]fleet.DepartingMachine{"m1": {Target: fleet.Target{Host: remote.Host{Container: container}, State: state}}}
		if got := retainedDataNote(leaving, false); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestRetainedDataNote_NamesFlagThatDeletesData(t *testing.T) {
	state := machine.State{Directories: []machine.Directory{{Path: "/data", Data: true}}}
	const want = "data is kept in /data on m1; `ops up --yes-delete-data` deletes it, because deleteData was applied"
	if got := retainedDataNote(map[string]fleet.DepartingMachine{"m1": {Target: fleet.Target{State: state}}}, true); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
