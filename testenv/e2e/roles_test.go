package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
)

// A secured cluster moves from combined mode to dedicated controllers under load. The first run is killed while it replaces
// a voter.
func testRoles_MoveToDedicatedControllersResumesAfterKill(t *testing.T) {
	c := sharedProcedureCluster(t, securedLayout)
	l, access := c.startLoad(t, 3)
	c.declareLayout(t, securedLayout.with(dedicatedControllers))
	wantAll(t, c.mustOps(t, 0, "preview").all(), "replace the old controller with the new one")
	c.killDuringSwap(t, access, 0, 1, 2)
	c.mustOps(t, 0, "up", "--yes", "--no-verify")
	c.wantControllers(t, access, 3001, 3002, 3003)
	l.logPause(t)
	l.finish(t)
	c.mustOps(t, 0, "drift")
	c.wantSettled(t)
}

// startLoad starts producing to the first brokers of the secured cluster. It also returns a super user's access to them.
func (c procedureCluster) startLoad(t *testing.T, brokers int) (*load, adminapi.Access) {
	t.Helper()
	ca := c.ca(t)
	operator, err := ca.Issue(procedureSubnet+"1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	config := loadConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = true, clientTLSConfig(t, ca, operator)
	access := adminapi.Access{Client: "test", Version: sarama.V3_9_2_0, Negotiates: true, Dialer: &tls.Dialer{Config: config.Net.TLS.Config}, Answer: 10 * time.Second}
	return startLoadAs(t, "roles", c.addresses(brokers, kafka.DefaultTLSPort), config), access
}

// killDuringSwap kills ops up at the most delicate moment: one of the former voters has left the quorum, and its
// successor has yet to join.
func (c procedureCluster) killDuringSwap(t *testing.T, access adminapi.Access, former ...int32) {
	t.Helper()
	swapping := func(ctx context.Context) bool {
		ids, err := voters(ctx, access, c.address(2, kafka.DefaultBrokersPort))
		return err == nil && slices.ContainsFunc(former, func(id int32) bool { return !slices.Contains(ids, id) })
	}
	c.killWhen(t, swapping, "up", "--yes")
	c.mustOps(t, 0, "runs", "show", "last")
}

// voters returns the IDs of the voters that the broker at address reports.
func voters(ctx context.Context, access adminapi.Access, address string) (ids []int32, err error) {
	q, err := access.DescribeQuorum(ctx, address)
	for _, v := range q.Voters {
		ids = append(ids, v.ID)
	}
	return ids, err
}

// wantControllers checks that exactly the given nodes are voters and registered controllers.
func (c procedureCluster) wantControllers(t *testing.T, access adminapi.Access, want ...int32) {
	t.Helper()
	if got, err := voters(t.Context(), access, c.address(1, kafka.DefaultBrokersPort)); err != nil || !slices.Equal(got, want) {
		t.Fatalf("got the voters %v and error %v, want %v", got, err, want)
	}
	eventually(t, fmt.Sprint("exactly these controllers are registered: ", want), func() bool {
		registered := map[int32]bool{}
		for n := 1; n <= 2; n++ { // at least one of these machines has a controller
			all, _ := access.Controllers(t.Context(), c.address(n, kafka.DefaultControllersPort))
			for _, one := range all {
				registered[one.ID] = true
			}
		}
		return slices.Equal(slices.Sorted(maps.Keys(registered)), want)
	})
}
