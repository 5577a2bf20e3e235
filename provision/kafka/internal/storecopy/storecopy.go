// Package storecopy installs the service that copies the user's own key stores and trust stores to where the nodes can
// read them, and has running nodes reload them after a renewal.
//
// The copies are saved to disk only while a renewed file is rejected, so that the nodes can still start after a reboot.
package storecopy

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"weir/provision/kafka/internal/storecheck"
	"weir/provision/kafka/listener"
	"weir/provision/kafka/security/servedcert"
	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/remote"
)

// Unit is the systemd unit of the service.
const Unit = servedcert.RenewalUnit

// Dir holds the copies, under their original paths. The originals are often readable only by root, as with certbot.
// The directory is in memory, so that keys are not written to another disk.
const Dir = servedcert.CopyDir

// SavedDir keeps the copies across a reboot. It exists only while a renewed file is rejected, and only root can read it.
const SavedDir = "/var/lib/weir/saved-stores"

// IsCopy reports whether a setting's value is the path of a copy.
func IsCopy(value string) bool { return strings.HasPrefix(value, Dir+"/") }

// Node is a broker or dedicated controller that the service notifies of new certificates.
type Node struct {
	// Role is broker or controller.
	Role string
	Unit string
	ID   int32
	// Address is the host:port address that Kafka's tools connect to, with the client properties in the file Login.
	Address, Login string
	Settings       map[string]string
	Listeners      []listener.Listener
	// InPlace lists the user's key stores that a broker reads directly. They are reloaded, but not copied.
	InPlace []string
}

// notification returns the script's line that makes the node reload the user's stores, or "" if it uses no such store.
func (n Node) notification() string {
	var settings []string
	for _, l := range n.Listeners {
		client := listener.ClientSettings(n.Settings, l)
		for _, store := range []string{"ssl.keystore.location", "ssl.truststore.location"} {
			if file := client[store]; l.Encrypted() && (IsCopy(file) || slices.Contains(n.InPlace, file)) {
				settings = append(settings, l.Prefix()+store+"="+file)
			}
		}
	}
	if len(settings) == 0 {
		return ""
	}
	flag := "--bootstrap-server"
	if n.Role == "controller" {
		flag = "--bootstrap-controller"
	}
	return "tell " + remote.QuoteAll(append([]string{n.Role, n.Unit, fmt.Sprint(n.ID), n.Login, flag, n.Address}, settings...)...) + "\n"
}

// watch returns the script's lines that detect a renewal of the stores in InPlace. source is the checker's source file.
func (n Node) watch(source string) string {
	if len(n.InPlace) == 0 {
		return ""
	}
	return fmt.Sprintf("no_compiler=%d\n%swatch_stores %s %s\n", storecheck.NoCompiler, watchFunction, remote.QuoteAll(Dir, n.Unit, source), remote.QuoteAll(n.InPlace...))
}

// Service describes the service on one machine.
type Service struct {
	Layout  layout.Layout
	Checker storecheck.Checker
	Nodes   []Node
	// ConfigCommand is the shell command that changes a node's dynamic settings.
	ConfigCommand string
	// SettingFiles lists the files that determine how the nodes load their stores.
	SettingFiles []string
}

// AddTo adds the service to a machine's state, if any of its nodes uses one of the user's stores.
func (s Service) AddTo(state *machine.State) {
	source := s.Layout.ConfigDir + "/" + storecheck.SourceFile
	copies := map[string]bool{}
	var notifications string
	for _, n := range s.Nodes {
		for _, value := range n.Settings {
			if IsCopy(value) {
				copies[value] = true
			}
		}
		notifications += n.watch(source) + n.notification()
	}
	if len(copies) == 0 && notifications == "" {
		return
	}
	checker := machine.File{Path: source, Owner: "root", Group: "root", Mode: 0o644, Content: storecheck.Source(), NoDiff: true}
	// A new password or store type changes the content of the copies, so they are refreshed before a node restarts with it.
	inputs := append([]string{checker.Path}, s.SettingFiles...)
	watches := slices.Clone(inputs)
	var takes string
	files := slices.Sorted(maps.Keys(copies))
	for _, file := range files {
		sources := strings.Split(strings.TrimPrefix(file, Dir), ",")
		takes += "take " + remote.QuoteAll(append([]string{file}, sources...)...) + "\n"
		inputs = append(append(inputs, file), sources...)
		state.Requires.Files = append(state.Requires.Files, sources...)
	}
	script := fmt.Sprintf(renewalScript, s.Layout.User, Dir, s.ConfigCommand, s.Checker.Function(), storecheck.NoCompiler, SavedDir, savedFunctions)
	if len(files) > 0 {
		script += "restore " + remote.QuoteAll(files...) + "\nvalidate " + remote.QuoteAll(inputs...) + "\n" + takes + "save " + remote.QuoteAll(files...) + "\n"
	}
	script += notifications + "exit $status\n"
	program := machine.File{Path: s.Layout.ConfigDir + "/certificates.sh", Owner: "root", Group: "root", Mode: 0o755, Content: script}
	unit := machine.File{Path: machine.UnitDir + "/" + Unit, Owner: "root", Group: "root", Mode: 0o644, Content: fmt.Sprintf(unitFile, program.Path)}
	state.Files = append(state.Files, checker, program, unit)
	state.Services = slices.Insert(state.Services, 0, machine.Service{Unit: Unit, Watches: append(watches, program.Path, unit.Path), Auxiliary: true})
}
