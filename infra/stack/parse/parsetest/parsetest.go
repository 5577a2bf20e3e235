// Package parsetest has the stack files and sources that the tests of several packages share.
package parsetest

import (
	"io/fs"
	"testing"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/provision/machine"
)

// Source returns the source of a stack whose project does not exist.
func Source(name string) config.Source {
	return config.Source{Stack: name, Root: "/project", Home: "/home/fams"}
}

// ThreeServers declares ZooKeeper and Kafka on three machines.
const ThreeServers = `config:
  weir:cluster:
    name: test
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {}
    kafka: {}
`

// SecuredFile ends inside weir:cluster, on line 5.
const SecuredFile = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {version: 4.4.0, mode: kraft, tls: {}, security: {}}
`

// WithFiles returns a source whose included files are the given pairs of names and contents.
func WithFiles(files ...string) config.Source {
	src := Source("prod")
	src.ReadIncluded = func(name string) ([]byte, error) {
		for i := 0; i < len(files); i += 2 {
			if files[i] == name {
				return []byte(files[i+1]), nil
			}
		}
		return nil, fs.ErrNotExist
	}
	return src
}

// StatesOf returns the desired states for a stack file, keyed by machine and component.
func StatesOf(t *testing.T, file string) map[string]machine.State {
	t.Helper()
	var doc map[string]map[string]yaml.Node
	if err := yaml.Unmarshal([]byte(file), &doc); err != nil {
		t.Fatal(err)
	}
	node := doc["config"]["weir:cluster"]
	cluster, err := yaml.Marshal(&node)
	if err != nil {
		t.Fatal(err)
	}
	config, err := parse.Cluster(config.Source{Stack: "test", Root: t.TempDir(), Cluster: cluster})
	if err != nil {
		t.Fatal(err)
	}
	subjects, err := catalog.Subjects(config, "")
	if err != nil {
		t.Fatal(err)
	}
	states := map[string]machine.State{}
	for _, s := range subjects {
		for _, state := range s.States {
			states[state.Machine+" "+state.Component] = state
		}
	}
	return states
}

// Offline parses a valid stack file as a review does, without the files and secrets that it refers to.
func Offline(t *testing.T, file string) config.Config {
	t.Helper()
	src := Source("test")
	src.Offline = true
	c, err := parse.File(src, []byte(file))
	if err != nil {
		t.Fatalf("%v\n%s", err, file)
	}
	return c
}
