//go:build soak

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"weir/provision/kafka/client/adminapi"
)

// The cluster has a rotated password, a client certificate, an external listener and OAuth. The cluster suite covers the
// recovery of a stack file without security.
func TestRecover_SecuredClusterWithoutCAKey_Soak(t *testing.T) {
	c := newSecuredCluster(t)
	c.config = strings.Replace(c.config, "    topics:\n", securedTopics, 1) + securedUsers + tillWithCertificate
	c.declare(t, true)
	c.up(t, "--no-verify")
	seller := c.testRotation(t, c.login(t, "seller"))
	c.mustOps(t, 0, "user", "credentials", "--stack", securedStack, "till", "--dir", t.TempDir())
	external := newExternalAccess(t, c)
	external.testAdd(t, seller)
	external.idp.Stop()
	c.testRecover(t, seller, external.firstPort)
}

// testRecover recovers the stack from its machines after the stack file, state and keys have been lost. The
// machines have no copy of the CA key, as if an earlier version of weir had set them up. Existing client
// credentials must keep working.
func (c securedCluster) testRecover(t *testing.T, client adminapi.Login, balancerPort int) {
	t.Helper()
	for _, m := range c.machines {
		on(t, m, "rm /etc/weir/kafka/authority-*.key")
	}
	p := newTestProject(t)
	p.mustOps(t, 0, append([]string{"stack", "recover", "anew"}, authorizeNewKey(t, c.machines)...)...)
	text, err := os.ReadFile(filepath.Join(p.dir, "Pulumi.anew.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	wantAll(t, string(text), "name: "+securedStack+"\n", "jwksUrl:", fmt.Sprintf("{%d+id}", balancerPort), "- {name: orders, partitions: 3}", tillWithCertificate)
	wantAll(t, p.mustOps(t, 0, "up", "--stack", "anew", "--yes", "--no-verify").all(), "the private key of the cluster's CA is missing", "starts a CA rotation")
	wantAll(t, p.mustOps(t, 0, "verify", "--stack", "anew", "--only", "access").stdout, "unauthenticated connections rejected")
	wantAll(t, p.mustOps(t, 0, "user", "certificates", "--stack", "anew").stdout, "till ", "valid until the old CA is dropped")
	c.connect(t, client).AssertShopPermissions(t)
	c.wantAccessControl(t, "managed from another computer")
}
