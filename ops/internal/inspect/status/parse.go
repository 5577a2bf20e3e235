package status

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/mount"
	"weir/provision/reply"
	"weir/provision/unit"
)

// parse parses the probe script's output into m. It ignores units and paths that were not requested, as well as
// malformed numbers. Output without the final "end" line is truncated and causes an error.
func (q probe) parse(out []byte, m *Machine) error {
	lines, err := reply.Lines(out, "end")
	if err != nil {
		return err
	}
	services := make([]Service, len(q.services))
	copy(services, q.services)
	unit, booted, running := map[string]string{}, 0.0, ""
	flush := func() {
		for i := range services {
			if services[i].Unit == unit["Id"] {
				services[i].fill(unit, m.UptimeSeconds)
			}
		}
		unit = map[string]string{}
	}
	for _, line := range lines {
		word, rest, _ := strings.Cut(line, " ")
		key, value, isProperty := strings.Cut(line, "=")
		switch {
		case line == "":
			flush()
		case strings.HasPrefix(line, mount.Prefix):
		case word == "uptime":
			m.UptimeSeconds = number(rest)
		case word == "booted":
			booted = float64(count(rest)) / 1e6
		case word == "load":
			m.Load = number(rest)
		case word == "disk":
			if d, ok := q.disk(rest); ok {
				m.Disks = append(m.Disks, d)
			}
		case word == "myid":
			m.MyID = plain(rest)
		case word == "installed":
			m.KafkaVersion = versionPattern.FindString(rest)
		case word == "runs":
			index, version, _ := strings.Cut(rest, " ")
			if i, err := strconv.Atoi(index); err == nil && i >= 0 && i < len(services) {
				services[i].KafkaVersion = versionPattern.FindString(version)
				running = cmp.Or(running, services[i].KafkaVersion)
			}
		case isProperty:
			unit[key] = value
		}
	}
	flush()
	m.setMounts(mount.Parse(lines))
	m.Services, m.UptimeSeconds = services, max(0, m.UptimeSeconds-booted)
	m.KafkaVersion = cmp.Or(running, m.KafkaVersion)
	for _, s := range services {
		if !s.Known {
			return fmt.Errorf("systemd did not report the state of unit %s", s.Unit)
		}
	}
	return nil
}

// versionPattern matches a Kafka version.
var versionPattern = regexp.MustCompile(`^[0-9][0-9.]{0,16}$`)

// disk parses a line of the form "index blocksize blocks available".
func (q probe) disk(text string) (Disk, bool) {
	f := strings.Fields(text)
	if len(f) != 4 {
		return Disk{}, false
	}
	var n [4]int64
	for i := range f {
		var err error
		if n[i], err = strconv.ParseInt(f[i], 10, 64); err != nil || n[i] < 0 {
			return Disk{}, false
		}
	}
	i, size := n[0], n[1]
	if i >= int64(len(q.disks)) || size == 0 || n[2] > math.MaxInt64/size || n[3] > n[2] {
		return Disk{}, false
	}
	d := q.disks[i]
	d.TotalBytes, d.FreeBytes = n[2]*size, n[3]*size
	return d, true
}

func (s *Service) fill(properties map[string]string, uptime float64) {
	s.Known = true
	s.Load = plain(properties["LoadState"])
	s.Active = plain(properties["ActiveState"])
	s.Sub = plain(properties["SubState"])
	s.PID = int(count(properties["MainPID"]))
	s.Restarts = int(count(properties["NRestarts"]))
	if s.Active == "active" {
		s.SinceSeconds = unit.Age(uptime, count(properties["ActiveEnterTimestampMonotonic"])).Seconds()
	}
}

// number parses a finite, non-negative number. It returns 0 for any other input.
func number(s string) float64 {
	v, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) || v < 0 {
		return 0
	}
	return v
}

// count parses a non-negative integer. Counts fit in 32 bits and timestamps in 53. It returns 0 for larger or
// invalid input.
func count(s string) int64 {
	v, err := strconv.ParseInt(s, 10, 64)
	if err != nil || v < 0 || v > 1<<53 {
		return 0
	}
	return v
}

// plainLimit is longer than any systemd state name.
const plainLimit = 32

// plain makes s safe to print by keeping only letters, digits and hyphens, up to plainLimit bytes.
func plain(s string) string {
	clean := strings.Map(func(r rune) rune {
		if r == '-' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z' {
			return r
		}
		return -1
	}, s)
	return clean[:min(len(clean), plainLimit)]
}
