package connect

import (
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/properties"
	"weir/provision/machine/systemd"
	"weir/provision/release/plugin"
)

// Installed describes the worker on a machine, as read from its files. Settings that have their defaults are empty.
type Installed struct {
	Address          string
	Port             int
	Heap, JVMOptions string
	Config           map[string]string
	Plugins          []plugin.Plugin
}

// Read is the inverse of [States] for one machine. texts maps the paths of the machine's files to their contents.
func Read(texts map[string]string) (is Installed, err error) {
	file := dirs().ConfigDir + "/" + workerFile
	settings, err := properties.Parse(texts[file])
	if err != nil {
		return is, fmt.Errorf("cannot parse %s: %w", file, err)
	}
	listener, err := url.Parse(settings["listeners"])
	if err != nil || listener.Port() == "" {
		return is, fmt.Errorf("%s has no valid listeners setting", file)
	}
	is.Address = listener.Hostname()
	if port, _ := strconv.Atoi(listener.Port()); port != DefaultPort {
		is.Port = port
	}
	if is.Config, err = properties.Overrides(texts[file]); err != nil {
		return is, fmt.Errorf("cannot parse %s: %w", file, err)
	}
	removeEndpoint(is.Config)
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+Unit])
	if err != nil {
		return is, fmt.Errorf("cannot parse %s: %w", Unit, err)
	}
	if _, heap, _ := strings.Cut(unit.Variable(heapVariable), "-Xmx"); heap != DefaultHeap {
		is.Heap = heap
	}
	_, options := unit.JVMSettings()
	is.JVMOptions = strings.TrimSpace(strings.Replace(options, defaultOptions, "", 1))
	is.Plugins, err = plugin.Read(texts, dirs().ConfigDir)
	return is, err
}
