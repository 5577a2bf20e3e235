package provider

import (
	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/stack/carry"
	"weir/provision/host"
	"weir/provision/problem"
)

// Host manages the Java runtime and operating system settings of a machine that is reachable over SSH.
type Host struct {
	lifecycle.Resource[HostArgs, *HostArgs, HostState]
}

func newHost(env *Env) *Host {
	return &Host{lifecycle.Resource[HostArgs, *HostArgs, HostState]{
		Env:   env.lifecycle,
		State: func(a HostArgs, seen lifecycle.Seen) HostState { return HostState{a, seen} },
		Args:  func(s *HostState) *HostArgs { return &s.HostArgs },
	}}
}

func (h *Host) descriptor() descriptor { return installed(infer.Resource(h), "cluster", "machine") }

var (
	_ infer.CustomCheck[HostArgs]             = Host{}
	_ infer.CustomRead[HostArgs, HostState]   = Host{}
	_ infer.CustomUpdate[HostArgs, HostState] = Host{}
	_ infer.CustomDelete[HostState]           = Host{}
)

// HostArgs holds the declared settings of a host.
type HostArgs struct {
	// The name of the cluster that owns the machine. A machine that belongs to another cluster is rejected.
	Cluster string `pulumi:"cluster"`
	// The name of the machine, used in messages.
	Machine string `pulumi:"machine"`
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
	// The expected CPU architecture, amd64 or arm64. A machine with a different architecture is rejected.
	Architecture *string `pulumi:"architecture,optional"`
	// Whether to install a Java runtime if java is not on the PATH. Defaults to true.
	Java *bool `pulumi:"java,optional"`
	// The operating system settings.
	OS *HostOS `pulumi:"os,optional"`
	lifecycle.OnMachines
}

// HostOS holds a host's operating system settings. Each is a value, "keep" to leave the machine unchanged, or
// unset for the default.
type HostOS struct {
	// The open file limit for login sessions of a service user. Defaults to 100000; keep leaves the current
	// value unchanged.
	OpenFiles *string `pulumi:"openFiles,optional"`
	// The value of vm.max_map_count. Defaults to 262144; keep leaves the current value unchanged.
	MaxMapCount *string `pulumi:"maxMapCount,optional"`
	// The value of vm.swappiness. Defaults to 1; keep leaves the current value unchanged.
	Swappiness *string `pulumi:"swappiness,optional"`
	// The transparent huge pages mode: always, madvise or never. Defaults to madvise; keep leaves the current
	// value unchanged.
	TransparentHugePages *string `pulumi:"transparentHugePages,optional"`
}

// HostState holds the stored state of a host.
type HostState struct {
	HostArgs
	lifecycle.Seen
}

func (o *HostOS) settings() (settings host.OS) {
	if o != nil {
		carry.Copy(&settings, o)
	}
	return settings
}

func (h *HostArgs) DesiredState() (lifecycle.Targets, error) {
	var problems problem.List
	settings := h.OS.settings()
	settings.Validate("os", &problems)
	return singleTarget(h.Connection, host.State(host.Spec{
		Cluster: h.Cluster, Machine: h.Machine, Architecture: value(h.Architecture), Java: valueOr(h.Java, true), OS: settings,
	}), problems.Err())
}
