package stack_test

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack"
	"weir/infra/stack/catalog"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
)

// writeState writes a state file with two jobs, named first and second.
func writeState(t *testing.T, file string) {
	t.Helper()
	const job = `{"type": "weir:index:Job", "inputs": {"name": %q, "args": ["--interval=5s", "--metrics-address=127.0.0.1:%d"]}}`
	text := fmt.Sprintf(`{"version": 3, "checkpoint": {"latest": {"resources": [{"type": "pulumi:pulumi:Stack"}, `+job+", "+job+`]}}}`, "first", 9401, "second", 9402)
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestProgram_KeepsJobPortsForAnyStateLocation(t *testing.T) {
	root, shared := t.TempDir(), filepath.Join(t.TempDir(), "test.json")
	program := filepath.Join(root, "bin", "jobs", "linux-"+runtime.GOARCH, "weir-producer")
	if err := errors.Join(os.MkdirAll(filepath.Dir(program), 0o755), os.WriteFile(program, []byte("#!/bin/sh\n"), 0o755)); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, state string
		run         pulumi.RunFunc
	}{
		{"in a shared directory", shared, stack.ProgramWithState(root, shared, nil)},
		{"in the project directory", filepath.Join(root, ".weir", "state", ".pulumi", "stacks", "weir", "test.json"), stack.ProgramIn(root)},
	} {
		t.Run(c.name, func(t *testing.T) {
			writeState(t, c.state)
			d := resourceRecorder{inputs: map[string]property.Map{}}
			err := pulumi.RunErr(c.run, pulumi.WithMocks("weir", "test", &d), func(info *pulumi.RunInfo) {
				info.Config = map[string]string{"weir:cluster": strings.Replace(declaredCluster, `"name": "producer"`, `"name": "second"`, 1)}
			})
			if err != nil {
				t.Fatal(err)
			}
			if args := fmt.Sprint(d.inputs["weir:index:Job second"].Get("args")); !strings.Contains(args, ":9402") {
				t.Errorf("got %s, want the port 9402, which the job has", args)
			}
		})
	}
}

// Changing a job's metrics port would restart the job.
func TestJobPorts_StableWhenAnotherJobIsRemoved(t *testing.T) {
	states := t.TempDir()
	writeState(t, filepath.Join(states, "demo.json"))
	for _, c := range []struct {
		name, stack, jobs string
		want              map[string]string
	}{
		{"a new stack", "another", "first second", map[string]string{"first": "127.0.0.1:9401", "second": "127.0.0.1:9402"}},
		{"unchanged", "demo", "first second", map[string]string{"first": "127.0.0.1:9401", "second": "127.0.0.1:9402"}},
		{"the first is removed", "demo", "second", map[string]string{"second": "127.0.0.1:9402"}},
		{"the first is replaced and its port stays reserved", "demo", "third second", map[string]string{"third": "127.0.0.1:9403", "second": "127.0.0.1:9402"}},
	} {
		jobs := ""
		for _, name := range strings.Fields(c.jobs) {
			jobs += "{name: " + name + ", kind: producer, machine: a, topic: clicks}, "
		}
		src := parsetest.Source(c.stack)
		src.JobPorts = catalog.Jobs().PortsIn(filepath.Join(states, c.stack+".json"))
		config, err := parse.File(src, []byte(`config:
  weir:cluster:
    machines: [{name: a, address: 172.30.77.11, container: true}]
    kafka: {mode: kraft}
    topics: [{name: clicks}]
    jobs: [`+jobs+"]\n"))
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, j := range catalog.Inventory(config, "/project").Jobs {
			got[j.Name] = j.MetricsAddress
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
