package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"time"
)

// Ansible playbooks and execution strategies.
const (
	installPlaybook = "site.yml"
	rollPlaybook    = "roll.yml"
	linear          = "linear"
	mitogen         = "mitogen_linear"
)

// playTimeout limits one playbook run. An installation takes one minute on two idle cores, and four minutes on
// busy ones.
const playTimeout = 8 * time.Minute

// play runs a playbook and returns the number of changed tasks and the duration of the whole command.
func (r rival) play(ctx context.Context, playbook, strategy string) (changed int, took time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, playTimeout)
	defer cancel()
	var output bytes.Buffer
	cmd := r.link.Wrap(exec.CommandContext(ctx, filepath.Join(r.bin, "ansible-playbook"), playbook))
	cmd.Dir, cmd.Stdout, cmd.Stderr = r.dir, &output, &output
	if cmd.Env, err = r.environ(strategy); err != nil {
		return 0, 0, err
	}
	cmd.WaitDelay = killTimeout // persistent SSH connections keep the output pipes open
	start := time.Now()
	err = cmd.Run()
	took = time.Since(start)
	if err == nil {
		changed, err = recap(output.String())
	}
	if err != nil {
		return 0, took, fmt.Errorf("ansible-playbook %s (%s): %w\n%s", playbook, strategy, err, output.String())
	}
	return changed, took, nil
}

// environ returns the environment for Ansible. It supplies the paths, which are not in ansible.cfg.
func (r rival) environ(strategy string) ([]string, error) {
	env := append(os.Environ(), "ANSIBLE_CONFIG="+filepath.Join(r.dir, "ansible.cfg"), "ANSIBLE_NOCOLOR=1",
		"ANSIBLE_LOCAL_TEMP="+filepath.Join(r.dir, "tmp"), "ANSIBLE_STRATEGY="+strategy,
		"PATH="+r.bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	if r.link != nil { // a persistent connection of an earlier section would bypass the link
		env = append(env, "ANSIBLE_SSH_CONTROL_PATH_DIR=control-distant")
	}
	if strategy == linear {
		return env, nil
	}
	const pattern = "lib/python3*/site-packages/ansible_mitogen/plugins/strategy"
	plugins, err := filepath.Glob(filepath.Join(filepath.Dir(r.bin), pattern))
	if err != nil || len(plugins) != 1 {
		return nil, fmt.Errorf("expected one %s in %s, found %d; delete the directory so that it is recreated", pattern, filepath.Dir(r.bin), len(plugins))
	}
	return append(env, "ANSIBLE_STRATEGY_PLUGINS="+plugins[0]), nil
}

// recapLine matches a host's line in Ansible's PLAY RECAP.
var recapLine = regexp.MustCompile(`(?m)^\S+\s+: ok=\d+\s+changed=(\d+)\s+unreachable=(\d+)\s+failed=(\d+)`)

// recap sums the changed tasks of all hosts. It returns an error if a task failed or a host was unreachable.
func recap(output string) (changed int, err error) {
	lines := recapLine.FindAllStringSubmatch(output, -1)
	if len(lines) == 0 {
		return 0, fmt.Errorf("the output has no PLAY RECAP")
	}
	for _, line := range lines {
		n, err := strconv.Atoi(line[1])
		if err != nil {
			return 0, err
		}
		if line[2] != "0" || line[3] != "0" {
			return 0, fmt.Errorf("tasks failed: %s", line[0])
		}
		changed += n
	}
	return changed, nil
}
