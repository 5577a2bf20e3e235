//go:build soak

package e2e

import (
	"context"
	"strings"
	"testing"
)

// These shorthands are available only to the soak tests. A new test calls the methods of [project] instead.

// write writes a stack file.
func (p project) write(stack, config string) error {
	return p.forStack(stack).writeFile(config)
}

// newTestProject returns a project that is removed when the test ends.
func newTestProject(t *testing.T) project {
	t.Helper()
	return newProject(t, "")
}

// killUpWhen starts ops up and kills it, along with all its child processes, as soon as when returns true.
func killUpWhen(t *testing.T, p project, stack string, when func(context.Context) bool, args ...string) error {
	return killOpsWhen(t, p, when, append([]string{"up", "--stack", stack}, args...)...)
}

// pids returns the main process of a unit on each machine.
func (s sshStack) pids(t *testing.T, unit string) (all string) {
	t.Helper()
	for _, m := range s.machines {
		all += on(t, m, "systemctl show --property=MainPID --value "+unit)
	}
	return all
}

func (c backupCluster) args(line string) []string {
	return append(strings.Fields(line), "--stack", c.stack, "--slow", "4")
}

func (c backupCluster) run(t *testing.T, code int, line string) string {
	t.Helper()
	return c.mustOps(t, code, c.args(line)...).all()
}

func (k kraft) declare(t *testing.T, version string, settings ...string) {
	t.Helper()
	k.setFile(t, kraftFile(version, settings...))
}

func (k kraft) up(t *testing.T, args ...string) string {
	t.Helper()
	return k.mustOps(t, 0, append([]string{"up"}, args...)...).stdout
}

func (c securedCluster) declare(t *testing.T, secure bool) {
	t.Helper()
	c.setFile(t, c.stackFile(secure))
}

func (c securedCluster) up(t *testing.T, args ...string) string {
	t.Helper()
	return c.mustOps(t, 0, append([]string{"up"}, args...)...).all()
}

func (s sshStack) declare(t *testing.T, sections string) {
	t.Helper()
	s.setFile(t, s.stackFile(t, sections))
}

func (s sshStack) up(t *testing.T, code int, sections string) string {
	t.Helper()
	return s.apply(t, code, s.stackFile(t, sections)).all()
}

func (c backupCluster) declare(t *testing.T, sections string) {
	t.Helper()
	c.setFile(t, c.stackFile(sections))
}

func (c backupCluster) up(t *testing.T, sections string) string {
	t.Helper()
	output := c.apply(t, 0, c.stackFile(sections)).all()
	c.run(t, 0, "user credentials app")
	return output
}

func (c backupCluster) await(t *testing.T, code int, line, text string) {
	t.Helper()
	c.awaitOps(t, code, text, c.args(line)...)
}

func (c procedureCluster) run(t *testing.T, args ...string) string {
	t.Helper()
	return c.expect(t, 0, args...)
}

func (c procedureCluster) expect(t *testing.T, code int, args ...string) string {
	t.Helper()
	return c.mustOps(t, code, args...).all()
}
