package zookeeper

import (
	"cmp"
	"errors"
	"fmt"
	paths "path"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/layout"
	"weir/provision/machine"
	"weir/provision/properties"
	"weir/provision/systemd"
)

// serverLine is a member as States writes it: its id, address and two ports.
var serverLine = regexp.MustCompile(`(?m)^server\.(\d+)=\[?(.+?)\]?:(\d+):(\d+)$`)

var errIncomplete = errors.New("it is missing or incomplete")

// Read returns the spec that a member's files were written by, and that member's id: the
// inverse of [States], for one machine. texts are what it has, by path. Members are
// all that the files name, in their order. Their machines are left out, and so are
// Release and Adopt, which no file tells.
//
// Settings that somebody changed by hand since are in Config, as they are in force.
func Read(texts map[string]string) (s Spec, id int, err error) {
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+Unit])
	if err != nil || len(unit.Command) < 2 {
		return s, 0, errorIn(Unit, err)
	}
	file := unit.Command[1]
	lines, err := properties.Parse(texts[file])
	if err != nil || lines["dataDir"] == "" {
		return s, 0, errorIn(file, err)
	}
	s.Heap, s.JVMOptions = unit.JVMSettings()
	s.Layout = layout.Layout{User: unit.User, ConfigDir: paths.Dir(file), DataDir: paths.Clean(lines["dataDir"])}
	s.Plain = !strings.HasPrefix(texts[file], "#")
	for _, m := range serverLine.FindAllStringSubmatch(texts[file], -1) {
		s.Members = append(s.Members, Member{ID: number(m[1]), Address: m[2]})
		s.PeerPort, s.ElectionPort = number(m[3]), number(m[4])
	}
	s.ClientPort, s.TickTime = number(lines["clientPort"]), number(lines["tickTime"])
	s.InitLimit, s.SyncLimit = number(lines["initLimit"]), number(lines["syncLimit"])
	myid := s.Layout.DataDir + "/myid"
	if id = number(strings.TrimSpace(texts[myid])); id == 0 {
		return s, 0, errorIn(myid, nil)
	}
	s.Config, err = s.userConfig(texts[file], lines)
	return s, id, err
}

func errorIn(file string, err error) error {
	return fmt.Errorf("%s is not as weir writes it: %w", file, cmp.Or(err, errIncomplete))
}

// number returns 0 for a text that is not a number: a port or limit that is left out has
// its default.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// own returns the settings that the user gave: those that are marked so, and those whose
// values differ from the ones that weir would write.
func (s Spec) userConfig(text string, lines map[string]string) (map[string]string, error) {
	own, err := properties.Overrides(text)
	if err != nil {
		return nil, err
	}
	file := s.properties()
	written := map[string]string{}
	for _, section := range file {
		for _, line := range section.Settings {
			written[line.Key] = line.Value
		}
	}
	for key, value := range lines {
		if placed := strings.HasPrefix(key, "server.") || key == "dataDir"; !placed && written[key] != value {
			own[key] = value
		}
	}
	return own, nil
}
