package storage

import (
	"encoding/base64"
	"errors"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine/properties"
)

// Service describes a node's systemd unit and the files that it runs with.
type Service struct {
	// User runs the service, and UserHome is that user's home directory. Both are empty if there is no unit.
	User, UserHome string
	// State is the unit's ActiveState. Enabled is true if it starts at boot, and Pending if it has not restarted since its files changed.
	State            string
	Enabled, Pending bool
	// Release is the Kafka version at [Disk.Home], and ReleaseDir the target of that link.
	Release, ReleaseDir string
	// Configured is true if the properties file exists. Config is its content, which can contain secrets.
	Configured bool
	Config     string
}

// Running reports whether systemd considers the service active.
func (s Service) Running() bool { return s.State == "active" || s.State == "reloading" }

// Settings returns the settings in the properties file, or none if it is missing. A malformed escape sequence must not hide the
// node's roles, so it affects only its own setting.
func (s Service) Settings() map[string]string {
	settings, err := properties.Parse(s.Config)
	if err != nil {
		settings, _ = properties.Parse(strings.ReplaceAll(s.Config, `\u`, "u"))
	}
	return settings
}

// HasRole reports whether process.roles in the properties file includes a role.
func (s Service) HasRole(role kafka.Roles) bool {
	return strings.Contains(s.Settings()["process.roles"], role.String())
}

// BootstrapsFromPort reports whether any of the bootstrap controllers in the properties file has the port.
func (s Service) BootstrapsFromPort(port int) bool {
	return strings.Contains(s.Settings()[kafka.BootstrapControllersKey]+",", ":"+strconv.Itoa(port)+",")
}

func (s *Service) parse(fields []string) error {
	switch value := fields[len(fields)-1]; fields[0] {
	case "user":
		s.User, s.UserHome = fields[min(1, len(fields)-1)], value
	case "state":
		s.State = value
	case "enabled":
		s.Enabled = true
	case "pending":
		s.Pending = true
	case "release":
		s.Release = value
	case "link":
		s.ReleaseDir = value
	case "config":
		content, err := base64.StdEncoding.DecodeString(value)
		s.Configured, s.Config = true, string(content)
		return err
	}
	return nil
}

// LogFiles describes the files of a node's metadata log.
type LogFiles struct {
	// Exists is true if any log directory has a directory for the metadata log. The other fields describe the first one.
	Exists bool
	// Segments and Snapshots are sorted by offset.
	Segments, Snapshots []LogFile
	// ElectionEpoch is the epoch in the quorum-state file, which can be higher than any epoch in the log.
	ElectionEpoch int32
}

// LogFile is a segment or snapshot of the metadata log.
type LogFile struct {
	Name string
	Size int64
	// Offset is a segment's base offset or a snapshot's end offset. Only snapshots have an Epoch.
	Offset int64
	Epoch  int32
}

// ActiveSegment returns the newest segment, or the zero value if the log has no segment.
func (l LogFiles) ActiveSegment() LogFile {
	if len(l.Segments) == 0 {
		return LogFile{}
	}
	return l.Segments[len(l.Segments)-1]
}

func (l *LogFiles) parse(fields []string) error {
	switch {
	case fields[0] == "log":
		l.Exists = true
	case fields[0] == "epoch" && len(fields) == 2 && fields[1] != "":
		epoch, err := strconv.ParseInt(fields[1], 10, 32)
		l.ElectionEpoch = int32(epoch)
		return err
	case fields[0] == "file" && len(fields) == 3:
		return l.addFile(fields[1], fields[2])
	}
	return nil
}

var logFileName = regexp.MustCompile(`^(\d{20})(?:\.log|-(\d{10})\.checkpoint)$`)

func (l *LogFiles) addFile(name, size string) error {
	match := logFileName.FindStringSubmatch(name)
	if match == nil {
		return nil
	}
	bytes, sizeErr := strconv.ParseInt(size, 10, 64)
	offset, offsetErr := strconv.ParseInt(match[1], 10, 64)
	file := LogFile{Name: name, Size: bytes, Offset: offset}
	if match[2] == "" {
		l.Segments = append(l.Segments, file)
		return errors.Join(sizeErr, offsetErr)
	}
	epoch, epochErr := strconv.ParseInt(match[2], 10, 32)
	file.Epoch = int32(epoch)
	l.Snapshots = append(l.Snapshots, file)
	return errors.Join(sizeErr, offsetErr, epochErr)
}
