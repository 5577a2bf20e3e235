package e2e

import (
	"testing"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
)

// anonymousAccessNotice is printed by ops up while the unauthenticated listeners are open.
const anonymousAccessNotice = "still enabled; move all clients"

// anonymousAccessFinding is reported by the checks in the same state.
const anonymousAccessFinding = "unauthenticated clients are still accepted"

func testSecuritySwitch_ResumesAfterKill(t *testing.T) {
	sharedProcedureCluster(t, tlsLayout).enableAuthentication(t, securedLayout)
}

// enableAuthentication secures the running cluster while clients produce, first over plaintext and then with mTLS. A listener
// must stay open as long as a client uses it. The first run is killed after its first restart.
func (c procedureCluster) enableAuthentication(t *testing.T, secured layout) {
	t.Helper()
	anonymous := startLoad(t, "anonymous", c.addresses(3, 9092))
	c.declareLayout(t, secured)
	c.killAfterFirstRestart(t, "up", "--no-verify")
	wantAll(t, c.mustOps(t, 10, "up", "--no-verify").all(), anonymousAccessNotice)
	wantAll(t, c.mustOps(t, 10, "up", "--no-verify").all(), anonymousAccessNotice, procedureSubnet+"1 on port 9092")

	c.permit(t, "mover") // an undeclared ACL must survive the switch
	authenticated := startLoadAs(t, "authenticated", c.addresses(3, kafka.DefaultTLSPort), c.clientConfig(t, "mover"))
	anonymous.finish(t)
	wantNone(t, c.mustOps(t, 0, "up", "--yes-disconnect-clients", "--no-verify").all(), anonymousAccessNotice)
	authenticated.finish(t)
	wantAccessControlAt(t, procedureSubnet+"11", c.ca(t), "after the switch")
	c.mustOps(t, 0, "acl", "delete", "mover", "--yes")
	c.wantSettled(t)
}

// permit grants a user all operations on all topics. It must be called while the cluster still accepts
// anonymous clients.
func (c procedureCluster) permit(t *testing.T, name string) {
	t.Helper()
	admin, err := sarama.NewClusterAdmin(c.addresses(3, 9092), loadConfig())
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
