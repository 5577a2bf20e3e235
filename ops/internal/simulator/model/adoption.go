package model

import (
	"encoding/base64"
	"fmt"
	"strings"

	"weir/provision/kafka"
)

// The files of a node that was installed without weir.
const (
	manualUnit   = "kafka.service"
	manualHome   = "/opt/kafka"
	manualConfig = manualHome + "/config/server.properties"
	manualUser   = "operator"
)

// Unmanage turns every node into one that was installed without weir. Each machine may run only one, without TLS.
func (w *World) Unmanage() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, n := range w.nodes() {
		m := n.machine
		home, config, _ := strings.Cut(m.command(n.unit), kafkaScript)
		m.files = map[string]*file{
			manualHome:           m.files[home],
			manualConfig:         m.files[config],
			n.dir:                {kind: directory, owner: manualUser, group: manualUser, mode: "755"},
			unitDir + manualUnit: m.files[unitDir+n.unit],
		}
		m.write(unitDir+manualUnit, "[Service]\nExecStart="+manualHome+kafkaScript+manualConfig+"\n", w.now)
		m.users, m.disks, m.units = nil, disks{}, map[string]*unit{manualUnit: m.units[n.unit]}
		n.unit = manualUnit
	}
}

// observeServers describes a manually installed node and its unit, if the script looks for them.
func (s script) observeServers() {
	u := s.machine.units[manualUnit]
	if u == nil || !strings.Contains(s.text, "echo @servers") {
		return
	}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	s.row("@servers")
	if u.node != nil {
		ports := ""
		for _, l := range u.node.listeners {
			ports += fmt.Sprintf("%X\n", l.port)
		}
		for key, value := range map[string]string{
			"stat": "(java) " + u.stat(), "program": "/usr/bin/java", "dir": "/", "user": manualUser, "ports": ports, "group": "0::/system.slice/" + manualUnit,
			"config": s.machine.read(manualConfig), "command": "java\x00" + kafka.Main + "\x00" + manualConfig,
		} {
			s.row(u.pid, key, encode(value))
		}
	}
	s.row("@starters")
	if u.enabled || u.active {
		s.row(manualUnit, kafka.Main, "/", manualConfig, encode(s.machine.read(manualConfig)))
	}
}

// restoreServer rolls back the adoption of a machine.
func (s script) restoreServer() error {
	s.disable(s.machine, s.argsAfter("\nstop ")[0])
	s.machine.unit(manualUnit).enabled = true
	s.startUnit(s.machine, manualUnit)
	return nil
}

// StartOriginal starts a machine's manually installed node, as an administrator would.
func (w *World) StartOriginal(machine string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.startUnit(w.machineNamed(machine), manualUnit)
}
