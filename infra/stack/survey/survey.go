// Package survey provides the Survey, with which each component reconstructs its section of a lost stack file
// from the files on the machines.
package survey

import (
	"fmt"
	"maps"
	"slices"

	"weir/infra/stack/config"
	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/problem"
)

// Remains holds the files found on one machine of a cluster whose stack file was lost.
type Remains struct {
	// Name is the machine name given by the user. If it is empty, it is read from the manifests.
	Name string
	// Address is the address at which the machine was reached.
	Address string
	machine.Written
}

// Recovered holds as much of a cluster's declaration as can be reconstructed from its machines.
type Recovered struct {
	// Config lists the machines in order, without connection settings, and only those other settings that
	// differ from their defaults. It has no topics; the caller must query the cluster for them.
	Config config.Config
	// Secrets holds the values of the Kafka settings listed in kafka.secrets.
	Secrets map[string]string
	// Reached maps each machine name to the address at which the machine was reached.
	Reached map[string]string
	// Lost lists the lost machines that ran a broker. Their broker IDs cannot be read from the other machines;
	// they are derived from the running cluster.
	Lost []string
	// Notes holds messages for the user about settings on which the machines disagree, and settings that were
	// found but omitted from the config.
	Notes []string
}

// Survey holds the working state of a recovery.
type Survey struct {
	Found    Recovered
	Problems problem.List
	// Names lists the reachable machines in the order given by the user. Remains holds their files, keyed by
	// name.
	Names   []string
	Remains map[string]Remains
	Lost    []config.Machine
	// Addresses maps each machine name to the address that the other machines use for it, and Racks maps it to
	// the machine's rack.
	Addresses, Racks map[string]string
	// Members holds the lists of server addresses in the config files. The user must account for each address,
	// as a reachable or a lost machine. Roles describes the servers at each address, for messages.
	Members [][]string
	Roles   map[string][]string
	// Orders holds other lists of addresses, which only reveal the order of the machines.
	Orders [][]string
}

// AddMembers records a list of servers that have the same role, such as "broker".
func (r *Survey) AddMembers(role string, addresses []string) {
	r.Members = append(r.Members, addresses)
	for _, address := range addresses {
		if !slices.Contains(r.Roles[address], role) {
			r.Roles[address] = append(r.Roles[address], role)
		}
	}
}

// Add records a problem.
func (r *Survey) Add(at, format string, args ...any) { r.Problems.Add(at, format, args...) }

// Note records a message for the user that does not prevent the recovery.
func (r *Survey) Note(format string, args ...any) {
	r.Found.Notes = append(r.Found.Notes, fmt.Sprintf(format, args...))
}

// MachinesWith returns the machines on which the component is installed.
func (r *Survey) MachinesWith(component string) []string {
	return slices.DeleteFunc(slices.Clone(r.Names), func(name string) bool {
		_, has := r.Remains[name].Manifests[component]
		return !has
	})
}

// MachineIndex returns the index of the named machine.
func (r *Survey) MachineIndex(name string) int {
	return slices.IndexFunc(r.Found.Config.Machines, func(m config.Machine) bool { return m.Name == name })
}

// WithoutSecrets removes the settings that must not be written to a stack file in plaintext.
func (r *Survey) WithoutSecrets(at string, settings config.Settings) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		if line := key + "=" + settings[key]; properties.Masked(line) != line {
			delete(settings, key)
			r.Note("%s[%q] is a secret and was omitted from the stack file; unless you add it back, `ops up` will remove it from the machines", at, key)
		}
	}
}
