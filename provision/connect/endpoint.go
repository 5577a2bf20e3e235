package connect

import (
	_ "embed"
	"fmt"
	"maps"
	"strings"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/systemd"
)

// The metrics endpoint is a REST extension that serves the MBeans of Debezium and of the mirrors to ops and to the
// supervisor. Remote JMX or an exporter agent would need another port with its own authentication.
var (
	//go:embed MetricsEndpoint.java
	endpointSource string
	//go:embed compile.sh
	compileScript string
	//go:embed precheck.sh
	precheckScript string
)

const (
	extensionsKey = "rest.extension.classes"
	endpointClass = "weir.MetricsEndpoint"
)

// sourceFile returns a script or a Java source in the configuration directory.
func sourceFile(name, content string) machine.File {
	return machine.File{Path: dirs().ConfigDir + "/" + name, Owner: "root", Group: "root", Mode: 0o644, Content: content, NoDiff: true}
}

// endpointFiles returns the endpoint's source, and the script that compiles it.
func (s Spec) endpointFiles() (source, script machine.File) {
	text := endpointSource
	if !kafka.VersionOrDefault(s.KafkaVersion).Features.Has(kafka.MovedTools) { // Kafka 4.0 moved to Jakarta EE (KIP-1032)
		text = strings.ReplaceAll(text, "jakarta.ws.rs.", "javax.ws.rs.")
	}
	return sourceFile("MetricsEndpoint.java", text), sourceFile("compile.sh", compileScript)
}

// addEndpoint adds the endpoint's files, and checks that they compile before a worker stops.
func (s Spec) addEndpoint(state *machine.State) {
	source, script := s.endpointFiles()
	state.Files = append(state.Files, source, script)
	state.Precheck = state.Precheck.And(fmt.Sprintf("script=%s source=%s\n%s", remote.Quote(script.Path), remote.Quote(source.Path), precheckScript))
}

// loadEndpoint makes a worker's unit compile the endpoint and put it on the class path.
func (s Spec) loadEndpoint(unit *systemd.Service) {
	source, script := s.endpointFiles()
	classes := dirs().TempDir + "/endpoint"
	unit.Prepare = append(unit.Prepare, []string{
		"/bin/sh", script.Path, s.Release.Link(), source.Path, classes, "org.apache.kafka.connect.rest.ConnectRestExtension", endpointClass,
	})
	// Kafka's jars stay first, because a class data sharing archive requires it.
	unit.Environment = append(unit.Environment, systemd.Variable{Name: "CLASSPATH", Value: s.Release.Link() + "/libs/*:" + classes})
}

// withEndpoint returns the user's settings, with the endpoint added to their own REST extensions if they have any.
func withEndpoint(config map[string]string) map[string]string {
	if own, set := config[extensionsKey]; set {
		config = maps.Clone(config)
		config[extensionsKey] = strings.TrimSuffix(endpointClass+","+own, ",")
	}
	return config
}

// removeEndpoint is the inverse of withEndpoint. It changes config.
func removeEndpoint(config map[string]string) {
	if own, added := strings.CutPrefix(config[extensionsKey], endpointClass); added {
		config[extensionsKey] = strings.TrimPrefix(own, ",")
	}
}
