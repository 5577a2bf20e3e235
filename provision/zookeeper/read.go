package zookeeper

import (
	"cmp"
	"errors"
	"fmt"
	paths "path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
)

// serverLine matches a server.N line as States writes it, and captures the ID, the address and both ports.
var serverLine = regexp.MustCompile(`(?m)^server\.(\d+)=\[?(.+?)\]?:(\d+):(\d+)$`)

var errIncomplete = errors.New("file is missing or incomplete")

// Read reconstructs the spec and the member's ID from a member's files; it is the inverse of [States] for one
// machine. texts holds the machine's files by path.
//
// Members lists every server named in the files, in order and without machine names. Release is left
// unset, because no file records it. Manually edited settings are returned in Config, because they are in
// effect.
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
	_, s.Adopt = texts[s.Layout.ConfigDir+"/"+adoptedFile]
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
	var own Member
	if i := slices.IndexFunc(s.Members, func(m Member) bool { return m.ID == id }); i >= 0 {
		own = s.Members[i]
	}
	s.Config, err = userConfig(s.properties(own), texts[file], lines)
	return s, id, err
}

// ListensEverywhere reports whether the member with the given files has no [AddressSetting]. s is the result of [Read].
func (s Spec) ListensEverywhere(texts map[string]string) bool {
	lines, _ := properties.Parse(texts[s.ConfigFile()]) // Read has parsed it
	return lines[AddressSetting] == ""
}

func errorIn(file string, err error) error {
	return fmt.Errorf("cannot parse %s: %w", file, cmp.Or(err, errIncomplete))
}

// number parses an integer. It returns 0 for invalid input, which selects the default for a port or limit.
func number(text string) int {
	n, _ := strconv.Atoi(text)
	return n
}

// userConfig returns the user's settings: the ones marked as such in the file, and the ones whose values differ
// from those in the generated file.
func userConfig(file properties.File, text string, lines map[string]string) (map[string]string, error) {
	own, err := properties.Overrides(text)
	if err != nil {
		return nil, err
	}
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
