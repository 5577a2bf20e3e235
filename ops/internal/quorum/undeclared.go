package quorum

import (
	"context"
	"maps"
	"slices"

	"weir/ops/internal/drive/state"
	"weir/ops/internal/opsconn"
	"weir/provision/fleet/departure"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/procedure/recovery"
	"weir/provision/remote"
)

// undeclaredSession returns a session that also reaches the machines which only the stack's state records.
func (a commands) undeclaredSession(ctx context.Context, c inventory.Cluster) (*opsconn.Session, []recovery.Undeclared, error) {
	var undeclared []recovery.Undeclared
	if p, err := a.Project(); err == nil { // an inventory file comes without a state
		undeclared = undeclaredMachines(p.State(a.Stack), c)
	}
	known := len(c.Machines)
	for _, m := range undeclared {
		c.Machines = append(slices.Clip(c.Machines), m.Machine)
	}
	if err := a.Unlock(c.Machines[known:]); err != nil {
		return nil, nil, err
	}
	s, err := opsconn.Open(ctx, c, a.Connection())
	for i, m := range undeclared {
		undeclared[i].Runner = s.On(m.Name)
	}
	return s, undeclared, err
}

// undeclaredMachines returns the machines that the state has and c does not, with the current SSH credentials.
func undeclaredMachines(saved state.State, c inventory.Cluster) (all []recovery.Undeclared) {
	hosts, removed := saved.Connections(), map[string]bool{}
	for _, m := range saved.Lost() {
		if slices.Contains(m.Services, kafka.Unit) || slices.Contains(m.Services, kafka.ControllerUnit) {
			hosts[m.Machine], removed[m.Machine] = m.Connection, true
		}
	}
	var declared []remote.Host
	for _, m := range c.Machines {
		declared = append(declared, m.Host)
	}
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		h := hosts[name]
		if slices.ContainsFunc(c.Machines, func(m inventory.Machine) bool { return m.Name == name || departure.SameAddress(m.Host, h) }) {
			continue
		}
		h = remote.NewLogins(declared).Of(h)
		// The state's secrets are encrypted, and all machines of a stack file share them.
		h.Name, h.PrivateKey, h.Passphrase = name, declared[0].PrivateKey, declared[0].Passphrase
		h.Password, h.SudoPassword = declared[0].Password, declared[0].SudoPassword
		all = append(all, recovery.Undeclared{Machine: inventory.Machine{Name: name, Host: h, Address: h.Address}, Removed: removed[name]})
	}
	return all
}
