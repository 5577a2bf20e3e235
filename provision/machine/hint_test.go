package machine

import (
	"errors"
	"testing"

	"weir/provision/remote"
)

func TestStepError_Message(t *testing.T) {
	command := &remote.CommandError{Machine: "m1", Step: "apply", ExitCode: 1, Stderr: "no such file\nx.service: Failed with result 'exit-code'.\n"}
	lost := &remote.CommandError{Machine: "m1", Step: "apply", ExitCode: -1, Err: &remote.LostError{Err: errors.New("the machine did not respond within 30s")}}
	for _, c := range []struct {
		name string
		err  *StepError
		want string
	}{
		{"a service that does not start", &StepError{Machine: "m1", Step: Step{Action: Start, Kind: "service", Target: "x.service", Detail: "currently failed"}, Done: make([]Step, 3), Err: command},
			"machine m1: failed to start service x.service (currently failed): exit code 1: no such file; check the log on the machine: journalctl -u x.service -n 50 --no-pager; 3 earlier steps completed, and the next run resumes from the failed step"},
		{"a service that cannot be enabled", &StepError{Machine: "m1", Step: Step{Action: Enable, Kind: "service", Target: "x.service"}, Err: command},
			"machine m1: failed to enable service x.service: exit code 1: no such file; check the service on the machine: systemctl status x.service"},
		{"a file name that needs quoting", &StepError{Machine: "m1", Step: Step{Action: Change, Kind: "file", Target: "/etc/a b/c"}, Err: command},
			"machine m1: failed to change file /etc/a b/c: exit code 1: no such file; check whether the disk is full or mounted read-only: df -h '/etc/a b'"},
		{"a connection that was lost", &StepError{Machine: "m1", Step: Step{Action: Create, Kind: "file", Target: "/etc/x"}, Err: lost},
			"machine m1: failed to create file /etc/x: connection lost: the machine did not respond within 30s"},
		{"a package", &StepError{Machine: "m1", Step: Step{Action: Create, Kind: "package", Target: "jre"}, Err: command},
			"machine m1: failed to create package jre: exit code 1: no such file; install the package manually, or configure a repository that provides it"},
		{"a disk that is full", &StepError{Machine: "m1", Step: Step{Action: Create, Kind: "release", Target: "kafka 1"}, Err: command, Full: parseFull("4096 bytes /a b")},
			"machine m1: failed to create release kafka 1: disk full: /a b has 4 KiB free; free up space and retry"},
		{"no free inodes", &StepError{Machine: "m1", Step: Step{Action: Create, Kind: "file", Target: "/a/b"}, Err: command, Full: parseFull("0 inodes /a")},
			"machine m1: failed to create file /a/b: no free inodes on /a; delete some files and retry"},
		{"malformed disk report", &StepError{Machine: "m1", Step: Step{Action: Create, Kind: "user", Target: "x"}, Err: command, Full: parseFull("-1 wishes /a")},
			"machine m1: failed to create user x: exit code 1: no such file; check the user on the machine: getent passwd x"},
	} {
		if got := c.err.Error(); got != c.want {
			t.Errorf("%s:\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}
