// Package machines is the component for the cluster's name and its machines: how to reach them, their containers
// and their operating system settings.
package machines

import (
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/survey"
	"weir/infra/weir"
	"weir/provision/host"
	"weir/provision/inventory"
	"weir/provision/machine"
)

// Component is the descriptor of the keys name, machines, ssh, containers, java and os.
type Component struct{}

// Warn warns about SSH settings that are ignored or unsafe.
func (Component) Warn(c config.Config, w *component.Warnings) {
	for _, note := range c.IgnoredSSHOptions() {
		w.SSH.Add("ssh.config", "%s", note)
	}
	if c.SSH.InsecureIgnoreHostKey {
		w.SSH.Add("ssh.insecureIgnoreHostKey", "host key verification is disabled, so any host at a machine's address is trusted; set hostKey on each machine instead")
	}
}

// Settings returns nothing, because the component has no pass-through settings.
func (Component) Settings(config.Config) map[string]component.Settings { return nil }

// Describe adds the machines and their connection settings to the inventory.
func (Component) Describe(c config.Config, root string, inv *inventory.Cluster) {
	for _, m := range c.Machines {
		inv.Machines = append(inv.Machines, inventory.Machine{Name: m.Name, Address: m.Address, Host: c.Host(root, m)})
	}
}

// States returns the operating system state of each machine.
func (Component) States(c config.Config) ([]component.States, error) {
	states := component.States{}
	for _, m := range c.Machines {
		states[m.Name] = hostState(c, m)
	}
	return []component.States{states}, nil
}

// Resources implements [component.Component].
func (Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Machine": declareContainers, "Instances": declareInstances, "Host": declareHosts}
}

func declareContainers(d *declare.Declaration) error {
	for _, m := range d.Config.Machines {
		if !m.Container {
			continue
		}
		published := pulumi.Int(d.Config.Containers.PublishedPort(m.Address))
		container, err := weir.NewMachine(d.Context, d.Name(m.Name), &weir.MachineArgs{
			Stack: pulumi.String(d.Config.Name), Machine: pulumi.String(m.Name),
			Subnet: pulumi.String(d.Config.Containers.Subnet), Address: pulumi.String(m.Address), PublishedPort: published,
			KeysDir: pulumi.String(d.Config.KeysDir(d.Root)), Memory: pulumi.Int(int(d.Config.Containers.Memory >> 20)),
		}, d.Options(m.Name)...)
		if err != nil {
			return err
		}
		d.Containers[m.Name] = container
	}
	return nil
}

func hostState(c config.Config, m config.Machine) machine.State {
	return host.State(host.Spec{Cluster: c.Name, Machine: m.Name, Architecture: config.Architecture(m), Java: c.Java.Wanted(), OS: config.HostOS(c.OS)})
}

func declareHosts(d *declare.Declaration) error {
	for _, m := range d.Config.Machines {
		var depends []pulumi.Resource
		if container, ok := d.Containers[m.Name]; ok {
			depends = append(depends, container)
		} else if d.Instances != nil {
			depends = append(depends, d.Instances)
		}
		host, err := weir.NewHost(d.Context, d.Name(m.Name), &weir.HostArgs{
			Cluster: pulumi.String(d.Config.Name), Machine: pulumi.String(m.Name),
			Connection: d.Connection(m.Name), Architecture: d.After(config.Architecture(m), d.Phases...),
			Java: pulumi.Bool(d.Config.Java.Wanted()), Os: osInput(d),
		}, d.Options(m.Name, depends...)...)
		if err != nil {
			return err
		}
		d.Hosts, d.OutputDependencies = append(d.Hosts, host), append(d.OutputDependencies, host.URN())
	}
	return nil
}

// osInput returns the OS input, or nil if the config has no OS settings.
func osInput(d *declare.Declaration) weir.HostOSPtrInput {
	o := d.Config.OS
	if config.HostOS(o) == (host.OS{}) {
		return nil
	}
	var args weir.HostOSArgs
	carry.Copy(&args, o)
	return args
}

// Recover recovers the OS settings that differ from weir's defaults.
func (Component) Recover(r *survey.Survey) {
	all, defaults := make([]config.OS, len(r.Names)), config.OS{}
	for i, name := range r.Names {
		carry.Copy(&all[i], host.Read(r.Remains[name].Texts))
	}
	carry.Copy(&defaults, host.OS{}.WithDefaults())
	r.Found.Config.OS = survey.OmitDefaults(survey.Consensus(r, "os", r.Names, all), defaults)
}
