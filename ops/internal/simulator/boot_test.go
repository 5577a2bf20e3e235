package simulator

import (
	"fmt"
	"strings"
	"testing"

	"weir/ops/internal/simulator/model"
)

// bootInOrder boots the machines a minute apart, in which each node gets as far as it can.
func bootInOrder(order string) (actions string) {
	for _, m := range order {
		actions += fmt.Sprintf(" boot:m%c wait", m)
	}
	return actions + " wait"
}

func wantHealthy(t *testing.T, s *session) {
	t.Helper()
	if err := s.checkRepaired(); err != nil {
		t.Fatal(failureOf(s, err))
	}
}

// No command runs before the cluster is healthy, unless a KRaft directory needs formatting. The cluster "old" has no eligible leader replicas.
func TestBoot_OneDamagedBrokerInAnyOrder(t *testing.T) {
	for _, start := range []string{"zookeeper:1 cut-power", "old:1 cut-power", "plain:1 cut-power", "dedicated:1 cut-power boot:m4 boot:m5 boot:m6"} {
		for _, damage := range []string{"destroy-disks", "delete-logs", "shorten-logs"} {
			t.Run(start+" "+damage, func(t *testing.T) {
				t.Parallel()
				losses := 0
				for _, order := range []string{"123", "132", "213", "231", "312", "321"} {
					for m := 1; m <= 3; m++ {
						actions := fmt.Sprintf("%s %s:m%d", start, damage, m)
						s := mustPlay(t, actions+bootInOrder(order))
						if damage == "destroy-disks" && !strings.HasPrefix(start, "zookeeper") {
							losses++ // without the check, Kafka itself refuses the directory
							mustPlayMaintenance(t, s, "ops-repair succeeds avoids=unclean")
						}
						wantHealthy(t, s)
						if _, err := play(t, strings.Fields(fmt.Sprintf("%s unchecked:m%d%s", actions, m, bootInOrder(order)))); violates(err, model.Durability) {
							losses++
						}
					}
				}
				if losses == 0 {
					t.Error("without the start check: got no loss, want one in some order")
				}
			})
		}
	}
}

func TestBoot_Waits(t *testing.T) {
	const (
		allShort   = " cut-power shorten-logs:m1 shorten-logs:m2 shorten-logs:m3"
		allDeleted = " cut-power delete-logs:m1 delete-logs:m2 delete-logs:m3"
		bootAll    = " boot:m1 boot:m2 boot:m3 wait wait wait"
	)
	for name, actions := range map[string]string{
		"short logs start after the wait":       "zookeeper:1" + allShort + " boot:m1 boot:m2 wait wait wait boot:m3 wait",
		"short logs start once all are waiting": "zookeeper:1" + allShort + " boot:m1 boot:m2 boot:m3",
		"short voters start after the wait":     "plain:1" + allShort + bootAll,
		"a lost replica outwaits short voters":  "plain:1" + allShort + " delete-logs:m1" + bootAll + " wait wait",
		"an early machine keeps its time":       "plain:1 cut-power shorten-logs:m3 boot:m3 wait wait wait wait wait" + bootAll,
		"a repair starts the complete replicas": "zookeeper:1 stop-all delete-logs:m3 start:m3 wait wait wait ops-repair succeeds",
		"a loss needs consent": "zookeeper:1" + allDeleted + bootAll + " ops-repair refused=can_lose.*--accept-data-loss_orders pulumi-up refused=can_lose " +
			"ops_up_--yes_--accept-data-loss=orders succeeds makes=override",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wantHealthy(t, mustPlayMaintenance(t, nil, actions))
		})
	}
}
