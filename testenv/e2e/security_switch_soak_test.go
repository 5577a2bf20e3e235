//go:build soak

package e2e

import (
	"strings"
	"testing"
)

func TestSecurity_EnabledWithDedicatedControllers_Soak(t *testing.T) {
	c := newProcedureCluster(t)
	c.install(t, tlsLayout.with(dedicatedControllers))
	c.enableAuthentication(t, securedLayout.with(dedicatedControllers))
}

// On the oldest supported version, authentication can be enabled only when the cluster is created, and cannot
// be disabled later.
func TestSecurity_CannotBeDisabledOnOldestVersion_Soak(t *testing.T) {
	c := newSecuredCluster(t)
	c.config = strings.Replace(c.config, "version: 4.4.0, ", "version: 3.9.2, ", 1)
	c.declare(t, true)
	c.up(t, "--no-verify")
	c.wantAccessControl(t, "Kafka 3.9.2")
	c.declare(t, false)
	wantAll(t, c.mustOps(t, 1, "up", "--stack", securedStack, "--no-verify").stderr, "cannot enable or disable authentication")
	c.wantAccessControl(t, "Kafka 3.9.2, after an attempt to open it")
}
