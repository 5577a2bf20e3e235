//go:build soak

package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"
)

// anonymousAccessNotice is printed by ops up while the unauthenticated listeners are open.
const anonymousAccessNotice = "still enabled; move all clients"

// Authentication is enabled on a running cluster while clients produce 600 messages per second, first over
// plaintext and then with mTLS. A listener must stay open as long as a client uses it. The first run is killed
// partway through.
func TestSecurity_EnabledUnderLoad_Soak(t *testing.T) {
	for _, kind := range []struct{ name, was, is string }{
		{"combined mode", "", ""},
		{"dedicated controllers", "version: 4.4.0, ", "version: 4.4.0, brokers: {closed-1: 1, closed-2: 2, closed-3: 3}, controllers: {closed-1: 3001, closed-2: 3002, closed-3: 3003}, "},
	} {
		t.Run(kind.name, func(t *testing.T) {
			c := newSecuredCluster(t)
			c.config = strings.Replace(c.config, kind.was, kind.is, 1)
			c.testEnableAuth(t)
		})
	}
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

func (c securedCluster) testEnableAuth(t *testing.T) {
	t.Helper()
	c.declare(t, false)
	c.up(t, "--no-verify")
	var before, after []*load
	for i := range 3 {
		before = append(before, startLoad(t, fmt.Sprintf("open-%d", i), c.at(9092)))
	}
	c.declare(t, true)
	c.killUpAfter(t, securedStack, 40*time.Second)
	wantAll(t, c.up(t, "--no-verify"), anonymousAccessNotice)
	wantAll(t, c.up(t, "--no-verify"), anonymousAccessNotice, "172.30.130.1 on port 9092")
	c.permit(t, "mover")

	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, userTLSConfig(t, c.ca(t), "mover", time.Now())
	for i := range 3 {
		after = append(after, startLoadAs(t, fmt.Sprintf("closed-%d", i), c.at(9094), config))
	}
	for _, l := range before {
		l.finish(t)
	}
	wantNone(t, c.up(t, "--yes-disconnect-clients"), anonymousAccessNotice)
	for _, l := range after {
		l.finish(t)
	}
	c.wantAccessControl(t, "a cluster that was open")
}

// permit grants a user all operations on all topics. It must be called while the cluster still accepts
// anonymous clients.
func (c securedCluster) permit(t *testing.T, name string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(c.at(9092), loadConfig())
	if err != nil {
		t.Fatal(err)
	}
	defer admin.Close()
	err = admin.CreateACLs([]*sarama.ResourceAcls{{
		Resource: sarama.Resource{ResourceType: sarama.AclResourceTopic, ResourceName: "*", ResourcePatternType: sarama.AclPatternLiteral},
		Acls:     []*sarama.Acl{{Principal: "User:" + name, Host: "*", Operation: sarama.AclOperationAll, PermissionType: sarama.AclPermissionAllow}},
	}})
	if err != nil {
		t.Fatal(err)
	}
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
