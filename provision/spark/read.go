package spark

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/properties"
	"weir/provision/systemd"
)

// Read returns what a machine's files were written by, the inverse of [States] for one machine: a
// spec with Cores, Memory and Config, and what the machine has. texts are what it has, by path.
func Read(texts map[string]string) (s Spec, master, worker bool, err error) {
	file := s.WithDefaults().Layout.ConfigDir + "/" + defaultsFile
	if s.Config, err = properties.Overrides(texts[file]); err != nil {
		return s, false, false, fmt.Errorf("%s is not as weir writes it: %w", file, err)
	}
	_, master = texts[machine.UnitDir+"/"+MasterUnit]
	text, worker := texts[machine.UnitDir+"/"+WorkerUnit]
	unit, err := systemd.Read(text)
	if err != nil {
		return s, master, worker, fmt.Errorf("%s is not as weir writes it: %w", WorkerUnit, err)
	}
	s.Memory = option(unit.Command, memoryOption)
	s.Cores, _ = strconv.Atoi(option(unit.Command, coresOption)) // left out where it is not set
	return s, master, worker, nil
}

// option returns the value of an option; empty where there is none.
func option(command []string, name string) string {
	if i := slices.Index(command, name); i >= 0 && i+1 < len(command) {
		return command[i+1]
	}
	return ""
}

// IsJob says that a unit starts a driver, as [JobState] has it.
func IsJob(unit systemd.Service) bool {
	return len(unit.Command) > 1 && path.Base(unit.Command[0]) == "spark" && unit.Command[1] == "submit"
}

// ReadJob returns the job that a driver's unit and its file of settings were written by, the inverse
// of [JobState]: Class, Args, Cores, Memory, DriverMemory, Config and Number. texts are what its
// machine has, by path.
func ReadJob(unit systemd.Service, texts map[string]string) (j Job, err error) {
	file := option(unit.Command, propertiesOption)
	lines, err := properties.Parse(texts[file])
	if err == nil {
		j.Config, err = properties.Overrides(texts[file])
	}
	jar := slices.IndexFunc(unit.Command, func(word string) bool { return path.Base(word) == JarPlace })
	if err != nil || jar < 0 || len(lines) == 0 {
		return j, fmt.Errorf("%s is not as weir writes it: %w", file, cmp.Or(err, errIncomplete))
	}
	j.Class, j.Args = option(unit.Command[:jar], classOption), unit.Command[jar+1:]
	j.Cores, _ = strconv.Atoi(lines[coresKey]) // what is no number has been changed by hand
	j.Memory, j.DriverMemory = lines[memoryKey], lines[driverMemoryKey]
	port, _ := strconv.Atoi(lines[consoleKey])
	j.Number = max(0, port-ConsolePort)
	return j, nil
}

var errIncomplete = errors.New("it is missing or incomplete")

// CheckpointDir is the directory in which jobs on a machine have one each, by their files of
// settings; empty where there is none.
func CheckpointDir(texts map[string]string) string {
	for _, file := range slices.Sorted(maps.Keys(texts)) {
		name := jobFile.FindStringSubmatch(path.Base(file))
		if name == nil {
			continue
		}
		lines, _ := properties.Parse(texts[file]) // ReadJob says what is wrong with it
		if dir, ok := strings.CutSuffix(lines[checkpointKey], "/"+name[1]+checkpointDir); ok {
			return dir
		}
	}
	return ""
}

// jobFile is the name of a job's file of settings.
var jobFile = regexp.MustCompile(`^job-(.+)\.conf$`)
