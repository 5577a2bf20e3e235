//go:build soak

package e2e

import (
	"strings"
	"testing"
	"time"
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

// Authentication is disabled on a running cluster without interrupting mTLS clients, although their ACLs are deleted.
func TestSecurity_DisabledUnderLoad_Soak(t *testing.T) {
	c := newSecuredCluster(t)
	withUser := c
	withUser.config += "    users: {shop: {authentication: mtls, acls: [{allow: [All], topics: [opened]}]}}\n"
	withUser.declare(t, true)
	c.up(t, "--no-verify")
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, c.ca(t), "shop", time.Now())
	l := startLoadAs(t, "opened", c.at(9094), config)
	c.declare(t, false)
	wantNone(t, c.up(t, "--no-verify"), "may be using a client certificate", anonymousAccessNotice)
	if err := fetchMetadata(c.at(9092)[0], nil); err != nil {
		t.Errorf("a client without a key is not served: %v", err)
	}
	l.finish(t)
	// Without an authorizer, only the metadata log shows the ACLs.
	log := on(t, c.machines[0], `/opt/weir/kafka/current/bin/kafka-dump-log.sh --cluster-metadata-decoder --files "$(find /var/lib/weir -path '*/__cluster_metadata-0/*.log' | paste -sd,)" | grep -o '"[A-Z_]*ACCESS_CONTROL_ENTRY_RECORD"'`)
	if created, deleted := strings.Count(log, `"ACCESS_CONTROL`), strings.Count(log, `"REMOVE_ACCESS_CONTROL`); created == 0 || deleted != created {
		t.Errorf("%d ACLs were created and %d deleted, want all to be deleted", created, deleted)
	}
}
