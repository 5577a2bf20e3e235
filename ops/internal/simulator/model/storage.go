package model

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/procedure/quorum/quorumtest"
)

// This file has the scripts of package storage. A node has one log directory, which never moves.

// logDir returns the path of the directory that a script inspects, and its content if it is formatted.
func (s script) logDir() (string, *logDir) {
	dir := s.argsAfter("set -f -- ")[0]
	if d := s.machine.dirs[dir]; d != nil && !d.deleted {
		return dir, d
	}
	return dir, nil
}

func (s script) inspectService(v map[string]string) {
	if _, rest, found := strings.Cut(s.machine.read(unitDir+v["unit"]), "\nUser="); found {
		s.row("user", words(rest)[0], "/nonexistent")
	}
	u := s.machine.unit(v["unit"])
	state, _ := u.subState()
	if u.statusText() != "" {
		state = "activating"
	}
	s.row("state", state)
	if u.enabled {
		s.row("enabled")
	}
	if u.restartPending {
		s.row("pending")
	}
	if v["home"] != "" {
		s.row("link", s.machine.read(v["home"]))
		s.row("release", versionOf(s.machine.read(v["home"])))
	}
	if f := s.machine.files[v["config"]]; f != nil {
		s.row("config", base64.StdEncoding.EncodeToString([]byte(f.content)))
	}
}

func (s script) inspectNode() {
	v := s.assignments("config")
	s.inspectService(v)
	settings := parseConfig(s.machine.read(v["config"])).settings
	installed := settings["process.roles"] != ""
	if dir, d := s.logDir(); d != nil {
		s.row("occupied")
		if d.ownVote {
			s.row("voted")
		}
		id := fmt.Sprint(d.node)
		if d.fromZooKeeper && !installed {
			id = ""
		}
		s.row("formatted", dir, d.cluster, id, d.directory)
		if d.checkpoint != "" {
			s.row("recovering", d.lostMachines())
		}
		if d.restored && !installed {
			s.row("restored")
		}
		if d.metadataEnd > 0 && !d.logDeleted {
			s.row("records", dir)
			s.row("log")
			s.row("file", segmentName, d.metadataEnd)
			s.row("epoch", s.metadataOf(d).epoch)
		}
		record := binary.BigEndian.AppendUint16([]byte(kafka.MetadataVersion), uint16(d.levels[kafka.MetadataVersion]))
		s.row("bootstrap", dir, base64.StdEncoding.EncodeToString(record))
	}
	if dir, d := s.logDir(); d == nil && s.machine.defect == StrayFiles {
		s.row("strange", dir, "photos")
	}
	if settings[kafka.VotersKey] != "" {
		s.row("listed")
	}
	if installed {
		s.row("installed")
	}
}

func (s script) lastUsed() {
	used := int64(0)
	if _, d := s.logDir(); d != nil && !d.used.IsZero() {
		used = d.used.Unix()
	}
	fmt.Fprintf(s.out, "%d\n0\n0\n", used)
}

// configuredDir returns log.dirs from the properties file that a script reads.
func (s script) configuredDir() string {
	return parseConfig(s.machine.read(s.argsAfter("*//p' ")[0])).dir
}

func (s script) emptyDirs() {
	if dir, d := s.logDir(); dir == s.configuredDir() && (d == nil || d.used.IsZero()) {
		s.row(dir)
	}
}

func (s script) listPartitions() {
	dir, d := s.logDir()
	if d != nil {
		for name := range d.logs {
			s.row("stays", dir, name)
		}
	}
	if dir == s.configuredDir() {
		s.row("same")
	}
}

func (s script) highWatermarks() {
	if d := s.machine.dirs[s.argsAfter("for d in ")[0]]; d != nil {
		for name, end := range d.logs {
			at := strings.LastIndexByte(name, '-')
			s.row(name[:at], name[at+1:], end)
		}
	}
}

func (s script) clearOwnVote() error {
	if _, d := s.logDir(); d != nil && d.ownVote {
		s.checkTransition(quorumtest.Quorum.ClearVote, replicaKey{d.node, d.directory})
		d.ownVote = false
	}
	return nil
}

func (s script) setBootstrapControllers() error {
	args := s.argsAfter("\nsed -i ")
	line, config := strings.Split(args[0], "|")[2], args[2]
	if s.machine.files[config] == nil {
		return errors.New("sed: no such file: " + config)
	}
	s.machine.write(config, bootstrapLine.ReplaceAllLiteralString(s.machine.read(config), line), s.now)
	return nil
}

var bootstrapLine = regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(kafka.BootstrapControllersKey) + `=.*`)

// formatOptions parses a call of kafka-storage.sh into the directory that it creates.
func (s script) formatOptions(version string) *logDir {
	d := &logDir{levels: defaultLevels(version), logs: map[string]int64{}}
	args := s.argsAfter(`--config "$own/properties" `)
	for i, arg := range args {
		if id, ok := strings.CutPrefix(arg, "--cluster-id="); ok {
			d.cluster = id
		} else if feature, ok := strings.CutPrefix(arg, "--feature="); ok {
			name, text, _ := strings.Cut(feature, "=")
			level, _ := strconv.Atoi(text)
			d.levels[name] = int16(level)
		} else if arg == "--initial-controllers" {
			d.initialVoters = parseVoters(args[i+1])
		}
	}
	return d
}

// parseVoters parses a list of ID@HOST:PORT:DIRECTORY. The endpoints have no listener name yet.
func parseVoters(list string) (all []voter) {
	for entry := range strings.SplitSeq(list, ",") {
		text, rest, _ := strings.Cut(entry, "@")
		id, _ := strconv.Atoi(text)
		at := strings.LastIndexByte(rest, ':')
		directory, _ := adminapi.ParseDirectoryID(rest[at+1:])
		all = append(all, voter{replicaKey{int32(id), directory}, []listener{listenerAt("", rest[:at])}})
	}
	return all
}

// toolHome returns the directory of the release whose kafka-storage.sh a script runs.
func (s script) toolHome() string { return path.Dir(path.Dir(s.argsAfter("--init-groups -- ")[0])) }

func (s script) format() error {
	dir, d := s.argsAfter("\nfor d in ")[0], s.formatOptions(versionOf(cmp.Or(s.machine.read(s.toolHome()), s.toolHome())))
	if existing := s.machine.dirs[dir]; existing != nil && existing.cluster != d.cluster {
		return errors.New("Invalid cluster.id in meta.properties") //lint:ignore ST1005 Kafka's message
	} else if existing != nil {
		return nil
	}
	c := parseConfig(s.argsAfter(`log.dirs=%s\n' `)[0])
	s.serial++
	d.node, d.unused = c.id, true
	binary.BigEndian.PutUint64(d.directory[8:], uint64(s.serial))
	for i, v := range d.initialVoters {
		if d.initialVoters[i].endpoints[0].name = c.controllerNames[0]; v.id == c.id {
			d.directory = v.directory
		}
	}
	s.machine.dirs[dir] = d
	return nil
}

func (s script) replaceBootstrap() error {
	dir := path.Dir(s.argsAfter("if [ ! -f ")[0])
	s.machine.dirs[dir].levels = s.formatOptions(versionOf(s.machine.read(s.toolHome()))).levels
	return nil
}

func (s script) readUnit() { s.out.WriteString(s.machine.read(s.argsAfter("cat -- ")[0])) }
