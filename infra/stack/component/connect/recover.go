package connect

import (
	"cmp"
	"slices"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/connect"
	"weir/provision/connect/connector"
)

// Discover records the workers' addresses.
func (Component) Discover(r *survey.Survey) (complete func()) {
	for _, name := range r.MachinesWith(connect.Component) {
		if is, err := connect.Read(r.Remains[name].Texts); err == nil { // Recover reports the error
			r.Addresses[name] = cmp.Or(r.Addresses[name], is.Address)
		}
	}
	return nil
}

// Recover recovers the workers, the connectors, the mirrors and their secrets.
func (Component) Recover(r *survey.Survey) {
	var names []string
	var all []config.Connect
	var plugins []config.Plugin
	for _, m := range r.Found.Config.Machines {
		if !slices.Contains(r.MachinesWith(connect.Component), m.Name) {
			continue
		}
		is, err := connect.Read(r.Remains[m.Name].Texts)
		if err != nil {
			r.Add(m.Name, "%v", err)
			continue
		}
		names, all, plugins = append(names, m.Name), append(all, config.Connect{Port: is.Port, Heap: is.Heap, JVMOptions: is.JVMOptions, Config: is.Config}), nil
		for _, p := range is.Plugins {
			plugins = append(plugins, config.Plugin(p))
		}
	}
	if len(all) == 0 {
		return
	}
	section := survey.Consensus(r, "connect", names, all)
	if section.Plugins = plugins; len(names) < len(r.Found.Config.Machines) {
		section.Machines = names
	}
	r.WithoutSecrets("connect.config", section.Config)
	if len(plugins) > 0 {
		r.Note("the lock files and local archives of connect.plugins cannot be recovered; restore them from version control, or let `ops preview` resolve Maven artifacts again")
	}
	recoverSet(r, names, &section)
	r.Found.Config.Connect = &section
}

// recoverSet reads the stack file's set from the first worker that has it.
func recoverSet(r *survey.Survey, workers []string, section *config.Connect) {
	for _, name := range workers {
		files, err := connector.ParseFiles(r.Remains[name].Texts)
		if err != nil {
			r.Note("machine %s: %v", name, err)
		}
		record, found := files.Records[setName]
		if !found {
			continue
		}
		for _, c := range record.Connectors {
			var declared config.Connector
			carry.Copy(&declared, c)
			section.Connectors = append(section.Connectors, declared)
		}
		for _, m := range record.Mirrors {
			declared := config.Mirror{From: config.MirrorSource(m.From)}
			carry.Copy(&declared, m)
			section.Mirrors = append(section.Mirrors, declared)
		}
		for secret, value := range files.Secrets(setName) {
			if r.Found.Secrets == nil {
				r.Found.Secrets = map[string]string{}
			}
			r.Found.Secrets[config.KeyConnect+secret] = value
		}
		return
	}
	r.Note("no worker has a readable record of the declared connectors; `ops drift` lists the running ones")
}
