package status

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/reply"
	"weir/provision/unit"
)

// read puts a machine's answer into m. It takes only units and paths that were asked for, and
// only numbers where numbers belong. An answer without its last line is incomplete, which is an
// error.
func (q probe) parse(out []byte, m *Machine) error {
	lines, err := reply.Lines(out, "end")
	if err != nil {
		return err
	}
	services := make([]Service, len(q.services))
	copy(services, q.services)
	unit, booted := map[string]string{}, 0.0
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
		case word == "home":
			if f := release.FindStringSubmatch(rest); f != nil {
				m.KafkaVersion = f[1]
			}
		case isProperty:
			unit[key] = value
		}
	}
	flush()
	m.Services, m.UptimeSeconds = services, max(0, m.UptimeSeconds-booted)
	for _, s := range services {
		if !s.Known {
			return fmt.Errorf("systemd said nothing of unit %s", s.Unit)
		}
	}
	return nil
}

// release is the directory of Kafka's software, with its version.
var release = regexp.MustCompile(`/kafka-([0-9][0-9.]{0,16})-[0-9a-f]+$`)

// disk reads "index blocksize blocks available".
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

// number returns a finite number that is not negative, or 0.
func number(s string) float64 {
	v, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(v) || math.IsInf(v, 0) || v < 0 {
		return 0
	}
	return v
}

// count returns a whole number that fits 32 bits or, for times, 53; else 0.
func count(s string) int64 {
	v, err := strconv.ParseInt(s, 10, 64)
	if err != nil || v < 0 || v > 1<<53 {
		return 0
	}
	return v
}

// plainLimit is longer than every word that systemd has.
const plainLimit = 32

// plain returns a word that may be shown on a terminal: letters, digits and hyphens.
func plain(s string) string {
	clean := strings.Map(func(r rune) rune {
		if r == '-' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r >= 'a' && r <= 'z' {
			return r
		}
		return -1
	}, s)
	return clean[:min(len(clean), plainLimit)]
}
