// Package workerplugin installs weir's own plugin on the Connect workers: subclasses of MirrorMaker's connectors, and
// a REST extension that serves the MBeans of Debezium and of the mirrors.
//
// MirrorMaker writes to any topic that has a selected name, continues at its old offsets in a recreated topic, and
// silently passes records that retention deleted. These events happen between two runs of ops, and a gap leaves no
// trace in either cluster, so the subclasses handle them inside the worker.
//
// The subclasses are in MirrorMaker's package, because it has no public extension point for topic creation. Each
// machine compiles them against its release, so a changed signature fails before the worker stops.
//
// Remote JMX or an exporter agent would serve the MBeans on another port with its own authentication, in a process that
// holds every connector's secrets.
//
// This package is not part of weir's public API.
package workerplugin

import (
	"bytes"
	"embed"
	"fmt"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/remote"
)

//go:embed *.java compile.sh
var sources embed.FS

//go:embed precheck.sh
var precheckScript string

// EndpointClass is the REST extension.
const EndpointClass = "weir.MetricsEndpoint"

// Plugin holds the locations of the plugin on a machine.
type Plugin struct {
	// Home is the directory of the workers' release, which is based on KafkaVersion.
	Home, KafkaVersion string
	Layout             layout.Layout
}

func (p Plugin) sourceDir() string { return p.Layout.ConfigDir + "/plugin" }

// Path returns the entry for plugin.path.
func (p Plugin) Path() string { return p.Layout.TempDir + "/plugins" }

// Command returns the command that builds the plugin if necessary. It must run before the worker starts.
func (p Plugin) Command() []string {
	return []string{"/bin/sh", p.sourceDir() + "/compile.sh", p.Home, p.sourceDir(), p.Path() + "/weir"}
}

// AddTo adds the sources to a worker's state, with a check that they compile with the machine's Java.
func (p Plugin) AddTo(state *machine.State) {
	state.Directories = append(state.Directories, machine.Directory{Path: p.sourceDir(), Owner: "root", Group: "root", Mode: 0o755})
	entries, _ := sources.ReadDir(".") // embedded files can always be read
	for _, entry := range entries {
		content, _ := sources.ReadFile(entry.Name())
		if !kafka.VersionOrDefault(p.KafkaVersion).Features.Has(kafka.MovedTools) { // Kafka 4.0 moved to Jakarta EE (KIP-1032)
			content = bytes.ReplaceAll(content, []byte("jakarta.ws.rs."), []byte("javax.ws.rs."))
		}
		state.Files = append(state.Files, machine.File{Path: p.sourceDir() + "/" + entry.Name(), Owner: "root", Group: "root", Mode: 0o644, Content: string(content), NoDiff: true})
	}
	state.Precheck = state.Precheck.And(fmt.Sprintf("sources=$staged%s\n%s", remote.Quote(p.sourceDir()), precheckScript))
}
