package testenv

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/system"
)

func TestCheckUsable(t *testing.T) {
	const socket = "unix:///var/run/docker.sock"
	rootless := []string{"name=rootless"}
	for _, c := range []struct {
		info         system.Info
		daemon, want string
	}{
		{system.Info{OSType: "linux"}, socket, "<nil>"},
		{system.Info{OSType: "linux"}, "tcp://127.0.0.1:2375", "<nil>"},
		{system.Info{OSType: "linux"}, "tcp://203.0.113.9:2375", "on another host"},
		{system.Info{OSType: "windows"}, socket, "Windows containers"},
		{system.Info{SecurityOptions: rootless, CgroupVersion: "1", CgroupDriver: "none"}, socket, "no cgroups"},
		{system.Info{SecurityOptions: rootless, CgroupVersion: "2", CgroupDriver: "systemd"}, socket, "<nil>"},
	} {
		if got := fmt.Sprint(cmp.Or(checkUsable(c.info), checkLocal(c.daemon))); !strings.Contains(got, c.want) {
			t.Errorf("%s with %v: got %s, want %s", c.daemon, c.info.SecurityOptions, got, c.want)
		}
	}
}
