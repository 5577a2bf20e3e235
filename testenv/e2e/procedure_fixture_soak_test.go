//go:build soak

package e2e

import "testing"

// newProcedureCluster returns an empty project. Its machines are removed when the test ends.
func newProcedureCluster(t *testing.T) procedureCluster {
	t.Helper()
	c := procedureCluster{newProject(t, procedureStack).withContainers(t, "node-", 3), new(layout)}
	t.Cleanup(func() {
		if t.Failed() {
			c.logJournals(t)
		}
	})
	return c
}

// declare writes the stack file that procedureStackFile returns.
func (c procedureCluster) declare(t *testing.T, machines int, keys string, sections ...string) {
	t.Helper()
	if err := c.write(procedureStack, procedureStackFile(machines, keys, sections...)); err != nil {
		t.Fatal(err)
	}
}
