package backup

import (
	"hash/crc32"
	"slices"

	"weir/infra/stack/config"
	"weir/provision/job/backup"
)

const firstPort, portRange = 9500, 100

// defaultPort depends only on the name, so that removing a backup does not change the others.
func defaultPort(name string) int { return firstPort + int(crc32.ChecksumIEEE([]byte(name))%portRange) }

// assignPorts sets the omitted ports. If a default is taken, it adds multiples of portRange, which avoids the defaults of all other
// names. A deployed backup keeps such a port, because a backup that is being removed may still listen on its default.
func assignPorts(all []config.Backup, deployed map[string]int) {
	try := func(b *config.Backup, port int) {
		if b.Port == 0 && !slices.ContainsFunc(all, func(other config.Backup) bool { return other.Machine == b.Machine && other.Port == port }) {
			b.Port = port
		}
	}
	for i, b := range all {
		if port := deployed[backup.Job(b.Name).Name]; port >= firstPort && (port-defaultPort(b.Name))%portRange == 0 {
			try(&all[i], port)
		}
	}
	for i, b := range all {
		for port := defaultPort(b.Name); all[i].Port == 0; port += portRange {
			try(&all[i], port)
		}
	}
}
