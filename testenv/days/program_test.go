package days

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// This file holds the setup and the actions for a day with a Cluster resource, which only the Pulumi CLI updates.

const pulumiUp = "pulumi up --yes"

func (d *day) usesPulumi() bool { return d.declared.resource != "" }

// useProgram builds the end-to-end tests' Pulumi program and a language host, and makes that the project's program.
func (p *project) useProgram() error {
	tools, err := filepath.Abs("../../bin/days")
	if err != nil {
		return err
	}
	for name, source := range map[string]string{"program": "../e2e/testdata/program", "pulumi-language-go": "../languagehost"} {
		if out, err := exec.Command("go", "build", "-ldflags", "-s -w", "-o", filepath.Join(tools, name), source).CombinedOutput(); err != nil {
			return fmt.Errorf("build %s: %w\n%s", source, err, out)
		}
	}
	p.tools = tools
	if err := os.MkdirAll(filepath.Join(p.dir, stateDir), 0o700); err != nil {
		return err
	}
	const file = "name: shop\nruntime: {name: go, options: {binary: program}}\noptions: {refresh: always}\nplugins: {providers: [{name: weir, path: bin}]}\n"
	return os.WriteFile(filepath.Join(p.dir, "Pulumi.yaml"), []byte(file), 0o644)
}

const stateDir = ".weir/state"

func (p project) pulumiVariables() []string {
	if p.tools == "" {
		return nil
	}
	return []string{
		"PATH=" + p.tools + ":" + p.dir + "/bin:" + os.Getenv("PATH"), "PULUMI_HOME=" + p.dir + "/home", "PULUMI_SKIP_UPDATE_CHECK=true",
		"PULUMI_BACKEND_URL=file://" + filepath.Join(p.dir, stateDir), "PULUMI_CONFIG_PASSPHRASE=days", "PULUMI_STACK=" + stack,
	}
}

// declareProgram writes the input of the program, which declares the machines itself, and returns the command that does the same.
func (p project) declareProgram(d declaration) (string, error) {
	var file struct{ Config map[string]map[string]any }
	if err := yaml.Unmarshal([]byte(d.String()), &file); err != nil {
		return "", err
	}
	cluster := file.Config["weir:cluster"]
	delete(cluster, "containers")
	cluster["verify"] = false // a day includes faults, and has its own checks
	cluster["kafka"].(map[string]any)["allowAnonymous"] = true
	delete(cluster, "machines")
	cluster["name"] = stack
	text, err := json.Marshal(map[string]any{"Network": *subnet, "Machines": brokers, "Resource": d.resource, "Cluster": cluster})
	if err != nil {
		return "", err
	}
	return fmt.Sprintf("echo '%s' >program.json", text), os.WriteFile(filepath.Join(p.dir, "program.json"), text, 0o644)
}

// changeDirectory continues like a new CI runner, with only the program, the state and the keys.
func (d *day) changeDirectory() {
	if !d.usesPulumi() {
		return
	}
	next := d.t.TempDir()
	line := "cp -a --parents bin Pulumi*.yaml program.json keys " + stateDir + " " + next
	d.must(line)
	if err := os.RemoveAll(d.project.dir); err != nil {
		d.t.Fatal(err)
	}
	d.project.dir, d.script = next, append(d.script, "cd "+next)
	d.perform(step{line: pulumiUp + " --skip-preview", effect: d.declared.applyTo, routine: true})
}

// A variation changes an update with one of Pulumi's verbs. It can edit the declaration, and perform a partial update first.
type variation func(d *day, next *declaration, s *step)

// vary draws the variations of an update.
func (d *day) vary(next *declaration, s *step) {
	after := maps.Clone(d.facts)
	s.effect(after)
	if !slices.ContainsFunc(topicNames, func(name string) bool { return after.exposure(name) > d.facts.exposure(name) }) { // a preview names those
		s.line += d.flag(85, "--skip-preview")
	}
	verbs := []variation{nil, nil, skipRefresh, skipRefresh, rename, rename, replace, replace}
	for _, choices := range [][]variation{verbs, {nil, nil, target, interrupt}} {
		if v := pick(d, choices); v != nil {
			v(d, next, s)
		}
	}
}

// rename needs an update that succeeds, because ops would otherwise find two clusters in the state.
func rename(d *day, next *declaration, s *step) {
	if s.routine && d.calm() {
		next.resource = fmt.Sprint("events", d.steps)
	}
}

func replace(d *day, _ *declaration, s *step) { s.line += " --replace " + d.someResources() }

// skipRefresh leaves manual changes in place.
func skipRefresh(d *day, _ *declaration, s *step) {
	applied := maps.Clone(d.facts)
	d.declared.applyTo(applied)
	s.line += " --refresh=false"
	s.optional = s.optional || !maps.Equal(applied, d.facts)
}

func target(d *day, next *declaration, s *step) {
	d.updatePartly(*next, *s, s.line+" --target "+d.someResources()+d.flag(50, "--target-dependents"))
}

// interrupt sends the signal of Ctrl-C.
func interrupt(d *day, next *declaration, s *step) {
	timeout := fmt.Sprintf("timeout --foreground --preserve-status --signal INT %.1f ", 1+3*d.random.Float64())
	if r := d.updatePartly(*next, *s, strings.Replace(s.line, pulumiUp, timeout+pulumiUp, 1)); r.code != 0 {
		d.must("pulumi cancel --yes") // an early signal kills the CLI, which leaves its lock
	}
}

func (d *day) updatePartly(next declaration, s step, line string) result {
	d.declare(next)
	return d.perform(step{line: line, effect: s.effect, optional: true})
}

// someResources returns a pattern for the URNs of some of the cluster's current resources.
func (d *day) someResources() string {
	names := append(slices.Sorted(maps.Keys(d.declared.topics)), "kafka", "*")
	return "'**::" + d.declared.resource + "/" + pick(d, names) + "'"
}
