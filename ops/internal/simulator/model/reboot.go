package model

import "fmt"

func (m *machine) bootID() string {
	return fmt.Sprintf("00000000-0000-0000-0000-%012d-%d", m.number, m.reboots)
}

func (s script) readBoot() { s.row(s.machine.bootID() + " no") }

// reboot restarts all enabled units, unless the machine has rebooted already. The machine stays reachable.
func (s script) reboot() error {
	if s.argsAfter(`if [ "$boot" = `)[0] != s.machine.bootID() {
		s.row("rebooted")
		return nil
	}
	if s.machine.defect == HungShutdown {
		return nil
	}
	s.machine.reboots++
	units := sortedKeys(s.machine.units)
	for _, name := range units {
		s.stopUnit(s.machine, name)
	}
	for _, name := range units {
		if s.machine.units[name].enabled {
			s.startUnit(s.machine, name)
		}
	}
	return nil
}

func (s script) listStoppedUnits() {
	for _, name := range sortedKeys(s.machine.units) {
		if u := s.machine.units[name]; u.enabled && (!u.active || !u.exited.IsZero()) {
			s.row(name)
		}
	}
}
