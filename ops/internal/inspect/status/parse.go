package status

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/inventory"
	"weir/provision/machine"
	"weir/provision/machine/mount"
	"weir/provision/machine/unit"
	"weir/provision/remote/reply"
)

// parse parses the probe script's output into m. The output is untrusted, so it ignores units and paths that were not
// requested, as well as malformed numbers. Output without the final "end" line is truncated and causes an error.
func (q probe) parse(output *reply.Recorder, m *Machine) error {
	lines, err := output.Lines("end")
	if err != nil {
		return err
	}
	m.Services, m.Ports = slices.Clone(q.services), map[int]bool{}
	properties, booted := map[string]string{}, 0.0
	for _, line := range lines {
		kind, rest, _ := strings.Cut(line, "\t")
		f := reply.Fields(rest)
		switch {
		case kind == "clock":
			lower, upper, err := output.Offset(rest)
			m.Clock = Offset{lower, upper, err == nil}
		case kind == "uptime":
			m.UptimeSeconds = number(rest)
		case kind == "booted":
			booted = float64(count(rest)) / 1e6
		case kind == "load":
			m.Load = number(rest)
		case kind == "most" && len(f) == 3:
			m.Files, m.Maps = MinKnown(count(f[0]), count(f[1])), count(f[2])
		case kind == "listens" && len(f) > 0:
			m.addSocket(f)
		case kind == "own":
			m.Network.addOwn(rest)
		case kind == "resolves" && len(f) == 2 && slices.Contains(q.hosts, f[0]):
			m.Network.addResolved(f[0], f[1])
		case kind == "job":
			m.Jobs = append(m.Jobs, Sanitize(rest))
		case kind == "unit" && rest == "":
			m.setUnit(properties)
			clear(properties)
		case kind == "unit":
			key, value, _ := strings.Cut(rest, "=")
			properties[key] = value
		case kind == "process" && len(f) == 7:
			m.setProcess(f)
		case kind == "replaced":
			m.setJavaReplaced(count(rest))
		case kind == "disk" && len(f) == 9:
			m.addDisk(q, f)
		case kind == "installed":
			m.KafkaVersion = cmp.Or(m.KafkaVersion, versionPattern.FindString(rest))
		case kind == "myid":
			m.MyID = plain(rest)
		case kind == "meta" && len(f) == 2 && f[0] == "cluster.id":
			m.ClusterID = Sanitize(f[1])
		case kind == "meta" && len(f) == 2:
			m.BrokerID = Sanitize(f[1])
		}
	}
	m.setMounts(mount.Parse(lines))
	m.setReserves(q.reserve.Parse(lines))
	m.UptimeSeconds = max(0, m.UptimeSeconds-booted)
	if i := slices.IndexFunc(m.Services, func(s Service) bool { return !s.Known }); i >= 0 {
		return fmt.Errorf("systemd did not report the state of unit %s", m.Services[i].Unit)
	}
	return nil
}

// versionPattern matches a Kafka version.
var versionPattern = regexp.MustCompile(`^[0-9][0-9.]{0,16}$`)

// addDisk parses the fields "index blocksize blocks available inodes free owner mode rw".
func (m *Machine) addDisk(q probe, f []string) {
	var n [8]int64
	for i, base := range [...]int{10, 10, 10, 10, 10, 10, 10, 8} {
		var err error
		if n[i], err = strconv.ParseInt(f[i], base, 64); err != nil || n[i] < 0 {
			return
		}
	}
	if n[0] >= int64(len(q.disks)) || n[1] == 0 || n[2] > math.MaxInt64/n[1] || n[3] > n[2] {
		return
	}
	dir := q.disks[n[0]]
	d := Disk{
		Path: dir.Path, Component: dir.component, TotalBytes: n[2] * n[1], FreeBytes: n[3] * n[1], Inodes: n[4], FreeInodes: n[5],
		Owner: n[6], Mode: n[7], Writable: f[8] == "rw", User: -1,
	}
	if owner, _ := m.Service(dir.component); owner.Process != nil {
		d.User = owner.Process.User
	}
	m.Disks = append(m.Disks, d)
}

// setUnit stores the systemd properties of a unit, if the probe requested that unit.
func (m *Machine) setUnit(properties map[string]string) {
	for i := range m.Services {
		if s := &m.Services[i]; s.Unit == properties["Id"] {
			s.Load, s.Active, s.Sub = plain(properties["LoadState"]), plain(properties["ActiveState"]), plain(properties["SubState"])
			s.Status = unit.StatusText(properties["StatusText"])
			s.Active, s.Sub = unit.State(s.Active, s.Sub, s.Status)
			if s.Active != "active" && !s.Waiting() { // systemd keeps the text of the last run
				s.Status = ""
			}
			s.Known, s.Result, s.Enabled = s.Active != "", plain(properties["Result"]), plain(properties["UnitFileState"])
			s.CgroupFrozen = strings.HasPrefix(properties["FreezerState"], "frozen")
			s.PID, s.Restarts = int(count(properties["MainPID"])), int(count(properties["NRestarts"]))
			if s.Age = unit.Age(m.UptimeSeconds, count(properties["ActiveEnterTimestampMonotonic"])); s.Active == "active" {
				s.SinceSeconds = s.Age.Seconds()
			}
		}
	}
}

// setProcess parses the fields "pid state uid limit files maps version".
func (m *Machine) setProcess(f []string) {
	for i := range m.Services {
		if s := &m.Services[i]; s.PID > 0 && int64(s.PID) == count(f[0]) {
			s.Process = &Process{State: plain(f[1]), User: count(f[2]), Limit: count(f[3]), Files: count(f[4]), Maps: count(f[5])}
			if s.Component == inventory.KafkaService || s.Component == inventory.ControllerService {
				s.KafkaVersion = versionPattern.FindString(f[6])
				m.KafkaVersion = cmp.Or(m.KafkaVersion, s.KafkaVersion)
			}
		}
	}
}

func (m *Machine) setJavaReplaced(pid int64) {
	for _, s := range m.Services {
		if s.Process != nil && int64(s.PID) == pid {
			s.Process.JavaReplaced = true
		}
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
// invalid input, and the maximum for "unlimited".
func count(s string) int64 {
	if s == "unlimited" {
		return 1 << 53
	}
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

// MinKnown returns the smaller of a and b, ignoring a value of 0, which means unknown.
func MinKnown(a, b int64) int64 {
	if a == 0 || b > 0 && b < a {
		return b
	}
	return a
}

// Sanitize sanitizes and truncates text from a machine so that it is safe to print.
func Sanitize(text string) string {
	const limit = 64 // longer than a cluster ID
	text = machine.Printable(text)
	return text[:min(len(text), limit)]
}
