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

	"weir/provision/broker"
	"weir/provision/kafka"
)

// This file has the scripts of package storage. A node has one log directory, which never moves.

// logDir returns the path of the directory that a script inspects, and its content if it is formatted.
func (s script) logDir() (string, *logDir) {
	dir := s.argsAfter("set -f -- ")[0]
	return dir, s.machine.dirs[dir]
}

// voteDir returns the content of the directory whose quorum-state file a script reads.
func (s script) voteDir() *logDir {
	return s.machine.dirs[path.Dir(path.Dir(s.argsAfter("\nstate=")[0]))]
}

func (s script) inspectMetadata() {
	settings := parseConfig(s.machine.read(s.argsAfter("\nconfig=")[0])).settings
	installed := settings["process.roles"] != ""
	if dir, d := s.logDir(); d != nil {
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
		if d.metadataEnd > 0 {
			s.row("records", dir)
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

func (s script) readRoles() {
	settings := parseConfig(s.machine.read(s.argsAfter(`"s/^$1=//p" `)[0])).settings
	s.row(settings["process.roles"])
	s.row(settings[kafka.BootstrapControllersKey])
	s.row(map[bool]string{true: "controller"}[s.machine.files[s.argsAfter("\nif [ -f ")[0]] != nil])
	s.row(map[bool]string{true: "voted"}[s.voteDir() != nil && s.voteDir().ownVote])
}

func (s script) readRelease() { s.row(s.machine.read(s.argsAfter("readlink -- ")[0])) }

func (s script) migrationStatus() {
	paths := s.argsAfter("\nbroker=")
	config, controller, controllerDir := paths[0], strings.TrimPrefix(paths[1], "controller="), strings.TrimPrefix(paths[2], "holds=")
	settings := parseConfig(s.machine.read(config)).settings
	_, d := s.logDir()
	s.row("roles", settings["process.roles"])
	s.row("copying", settings["zookeeper.metadata.migration.enable"])
	bootstrap := settings[kafka.BootstrapControllersKey]
	for word, holds := range map[string]bool{
		"installed":  s.machine.files[config] != nil,
		"moved":      bootstrap != "" && !strings.Contains(bootstrap+",", fmt.Sprintf(":%d,", kafka.MigrationPort)),
		"writes":     parseConfig(s.machine.read(controller)).migrates,
		"controller": s.machine.files[controller] != nil,
		"holds":      s.machine.dirs[controllerDir] != nil || s.machine.unit(kafka.ControllerUnit).active,
		"pending":    s.machine.unit(kafka.Unit).restartPending,
		"stopped":    !s.machine.unit(kafka.Unit).active || !s.machine.unit(kafka.Unit).exited.IsZero(),
		"stale":      d != nil && d.metadataEnd > 0,
	} {
		if holds {
			s.row(word)
		}
	}
}

func (s script) clearOwnVote() error {
	if d := s.voteDir(); d != nil {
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
		directory, _ := broker.ParseDirectoryID(rest[at+1:])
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
	d.node = c.id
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
