package simulator

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

// regressions holds a short scenario for each fault that the simulator has found, by the behavior that it requires.
var regressions = map[string]string{
	"a new broker's throttles stay on record while it is down":             "plain:1 add rebalance@32 stop-all wipe:m5 repair",
	"a recovery does not advise starting an empty broker":                  "four:1 empty-quorum:m1 recover@14 stop-all recover fails=elect_--unclean omits=first_start_broker repair",
	"a replaced broker that was stopped does not block a later repair":     "plain:10 stop:m1 replace:m1 security up@42 lose:m2 repair",
	"an interrupted reload runs the previewed steps":                       "secured:1 renew@4 renew",
	"a loss between two voters leads to a quorum recovery":                 "plain:1 colocated up@37 lose:m2 repair",
	"a role change is not recorded while a machine is lost":                "plain:1 colocated up@22 lose:m2 repair",
	"a rebuilt broker can reach those that wait for the quorum":            "aged:0 stop-all replace:m6 security up@2 wipe:m1 repair",
	"TLS can be enabled while a broker waits for the quorum":               "plain:11 tls stop-all start:m3 up repair",
	"TLS can be disabled while a broker waits for the quorum":              "encrypted:11 tls stop-all start:m3 up repair",
	"a broker can be added while a controller's machine is replaced":       "vault:5 dedicated colocated up replace:m3 add up",
	"a loss during a replacement leads to a quorum recovery":               "secured:1 replace:m2 up@18 lose:m1 repair",
	"replacing all controllers runs the previewed steps":                   "vault:8 dedicated dedicated up",
	"a node that systemd restarts first still gets its new files":          "secured:15 security up@10 empty:m1 repair",
	"a switch that was requested while a machine was lost can be reverted": "secured:13 dedicated up@33:m2 security repair",
	"a lost broker that was the last in sync can be removed":               "four:10 lose:m4 remove stop-all repair",
	"a stopped quorum that needs a departing controller can be started":    "dedicated:1 replace:m5 stop-all wipe:m4 repair",
	"a replacement can be changed before it is applied":                    "old:11 add replace:m2 replace:m6 repair",
	"a stopped cluster that has lost a machine can be repaired":            "four:12 stop-all lose:m3 repair",
	"a kill while the plaintext ports close can be resumed":                "encrypted:1 security up up@11 repair",
	"authentication can be enabled with dedicated controllers":             "dedicated:1 security up repair",
	"a lost machine can be replaced during a security switch":              "plain:1 security up@34 lose:m2 wait repair",
	"a wiped voter rejoins during a security switch":                       "plain:1 security up@44 wipe:m1 repair",
	"a lost machine can be replaced during a role change":                  "plain:1 colocated lose:m2 repair",
	"a wiped broker is rebuilt during a role change":                       "secured:1 dedicated wipe:m2 repair",
	"enabling TLS and authentication together can be reverted":             "plain:1 security up@34 revert repair",
	"authentication can be enabled while all nodes are stopped":            "dedicated:1 security stop-all repair",
	"a controller can be lost while another one is replaced":               "dedicated:1 replace:m5 up@26 lose:m6 repair",
	"a removal that needs the quorum starts the cluster":                   "dedicated:1 dedicated up@19 stop-all repair",
	"a refusal of two changes leads back to the unfinished one":            "secured:1 security up@15 replace:m1 repair",
	"machines that are deferred with a lost one are unlocked too":          "vault:1 rotate-ca reissue@20 lose:m1 repair",
	"a formatted but unused broker starts after the others":                "secured:2 wipe:m1 up@11 stop-all repair",
	"a lost controller can be replaced during a security switch":           "dedicated:2 security up@1 lose:m4 repair",
	"closing the ports does not wait for a lost machine":                   "encrypted:2 security up up@9 lose:m2 repair",
	"a stopped broker with an obsolete helper unit is started":             "plain:2 security up@39 stop-all repair",
	"a new controller gets a certificate while security ends":              "vault:0 security up@11:m5 repair",

	"a migration can be rolled back, repeated and finalized": "zookeeper:1 migrate up migrate up migrate up drop-zookeeper finalize upgrade up repair",

	"up adds the voter that a killed recovery has not":      "plain:1 empty-quorum:m1 recover@13 repair",
	"replacing lost brokers leads to a quorum recovery":     "plain:1 lose-quorum:m2 repair",
	"replacing lost controllers leads to a quorum recovery": "dedicated:1 lose-quorum:m4 repair",
	"the hint for a lost quorum omits a replacement":        "dedicated:1 wipe-quorum:m1 replace:m1 repair",
	"a change of voters leads to a quorum recovery":         "four:1 wipe-quorum:m3 voters repair",
	"listeners do not change while the quorum is lost":      "plain:1 lose-quorum:m2 recover@3 security repair",
	"lost controllers can be replaced during an upgrade":    "dedicated:1 lose-quorum:m4 recover upgrade repair",
	"a restored controller starts before a TLS switch":      "dedicated:1 wipe-quorum:m1 tls repair",
	"lost voters are rebuilt before a role change":          "four:1 wipe-quorum:m3 colocated repair",
	"the sole voter stays until the others are rebuilt":     "four:3 empty-quorum:m1 recover@12 replace:m1 repair",
	"a recovery leaves a partly installed broker to up":     "secured:1 add up@26 recover repair",
	"a recovery leaves an unstarted controller to up":       "plain:1 colocated up@31 recover repair",

	"a controller that has left the quorum can always be stopped":        "dedicated:3 replace:m5 up@20 security repair",
	"a replacement that never started can be taken back":                 "secured:3 replace:m2 up@9 lose:m1 repair",
	"a running machine is not replaced while a broker is down":           "encrypted:4 wipe:m1 replace:m2 repair",
	"a lost machine can be replaced during a migration":                  "zookeeper:1 migrate lose:m2 repair",
	"a lost machine can be replaced in dual-write mode":                  "zookeeper:1 migrate up lose:m2 repair",
	"a lost machine can be replaced while the controllers start":         "zookeeper:1 migrate up@53 lose:m1 repair",
	"a migration starts a stopped cluster":                               "zookeeper:1 migrate stop-all repair",
	"the controllers can be formatted while no broker runs":              "zookeeper:1 migrate up@33 stop-all repair",
	"a wiped controller rejoins during a rollback":                       "zookeeper:1 migrate up migrate wipe:m3 repair",
	"a rollback does not wait for a wiped broker":                        "zookeeper:1 migrate up migrate up@10 wipe:m2 repair",
	"a broker that was rebuilt in dual-write mode can roll back":         "zookeeper:1 migrate up wipe:m2 wait up migrate up repair",
	"an interrupted rollback can be reverted":                            "zookeeper:1 migrate up migrate up@16 revert repair",
	"ZooKeeper stays while a finalization skips a machine":               "zookeeper:1 migrate up drop-zookeeper lose:m1 repair",
	"a finalization starts a stopped cluster":                            "zookeeper:1 migrate up drop-zookeeper finalize@13 stop-all repair",
	"a lost machine can be replaced during a finalization":               "zookeeper:1 migrate up drop-zookeeper finalize@13 lose:m1 repair",
	"the first combined broker can be lost while others restart":         "zookeeper:1 migrate up drop-zookeeper finalize@9 lose:m1 repair",
	"a finalization restarts a broker that has its new files":            "zookeeper:4 migrate up drop-zookeeper finalize@8 repair",
	"no hint starts an empty broker in ZooKeeper mode":                   "zookeeper:0 stop-all replace:m1 empty:m3 repair",
	"a broker that recovers from a crash restarts behind a gate":         "zookeeper:11 replace:m1 crash:m2 repair",
	"a broker can be added during a finalization":                        "zookeeper:1 migrate up drop-zookeeper finalize@14 add repair",
	"a running member is not replaced while another is wiped":            "zookeeper:1 replace:m2 wipe:m3 repair",
	"a reverted role change starts the controllers that it added":        "encrypted:3 dedicated up@41:m1 stop-all revert repair",
	"a rebuilt dedicated controller votes before the next restart":       "plain:0 colocated renew empty:m3 security up@14 repair",
	"a former voter follows the recovered quorum":                        "four:10 colocated up@29 wipe:m1 revert repair",
	"a recovery locates a voter whose machine was replaced":              "secured:7 colocated up@47:m3 repair",
	"a recovery stops the successor of a replaced node":                  "plain:9 replace:m2 up@25:m1 repair",
	"a recovery clears the vote of a former voter":                       "encrypted:15 tls tls colocated up@14 wipe:m2 stop-all repair",
	"a recovery leaves a half-installed successor to ops up":             "secured:1 replace:m2 up@43 lose:m1 repair",
	"a refused change only starts a stopped cluster":                     "secured:10 add up@25 stop-all remove security repair",
	"a recovery leaves a broker with an unapplied role to ops up":        "four:11 voters up@4 colocated up@33 wipe:m1 repair",
	"a stopped quorum that needs a removed voter can be started":         "plain:5 add up@25 remove stop-all wipe:m3 repair",
	"a lost broker can be replaced instead of being removed":             "four:8 remove up@2:m4 add repair",
	"the controllers of a stopped cluster with an empty broker can move": "aged:9 colocated colocated stop-all empty:m2 repair",
	"a new node that cannot reach a lost one leads to its replacement":   "vault:14 dedicated up@28:m6 revert repair",
	"a quorum is recovered on Kafka 4.0":                                 "old:8 replace:m2 up@34:m1 stop-all repair",
	"a controller is replaced while TLS is enabled":                      "dedicated:3 security up@24 stop-all replace:m4 security up@23 start:m2 repair",
	"controllers that a killed update never created can be reverted":     "encrypted:8 security up stop-all dedicated up@1 repair",
	"a broker that a killed update never created can be reverted":        "aged:15 security up@51 colocated stop-all add up@1 repair",

	"a fenced broker's vote counts before it stops":                   "old:0 stop-all up@1 replace:m3 up@3 crash:m2 repair",
	"starting a running node keeps its pending restart":               "encrypted:13 dedicated up@58 start:m1 repair",
	"a finalization leads to the repair of an empty broker":           "zookeeper:1 migrate up empty:m1 drop-zookeeper repair",
	"a recovery ignores the controller of a replaced machine":         "encrypted:10 colocated up replace:m2 up@17 wipe:m3 repair",
	"an empty machine with a broker and a controller can be replaced": "encrypted:10 colocated up empty:m2 replace:m2 repair",
	"a killed start of a stopped cluster can be reverted":             "secured:6 colocated up@44 security stop-all up@5 repair",
	"a role change that never began does not block an upgrade":        "secured:1 dedicated up@7 empty:m3 upgrade dedicated up@43 repair",
	"a recovery asks for a voter whose machine is being replaced":     "encrypted:5 colocated up@41 lose:m2 replace:m3 repair",
	"a TLS switch includes a broker that is starting":                 "dedicated:5 tls up@15:m6 crash:m3 repair",
	"a stopped cluster switches to TLS in two steps":                  "aged:13 stop-all wipe:m2 tls up@15 dedicated repair",
	"a revert restarts the controllers that have left the quorum":     "dedicated:4 dedicated up@26 lose:m4 revert repair",
	"a failed revert remembers the last finished update":              "plain:13 colocated up@31 colocated up@4:m1 roll repair",
	"the only survivor is not replaced together with the lost nodes":  "secured:13 replace:m2 up@19:m1 replace:m3 recover repair",
	"a role change that never began does not block a security switch": "dedicated:3 security up@83:m4 stop-all dedicated up@3 repair",

	"the plan lists staged key stores before the other files":         "encrypted:1",
	"the plan lists the reload of a renewed certificate":              "secured:1 renew",
	"the plan lists the last operation of a finalization":             "zookeeper:1 migrate up drop-zookeeper finalize@11 up",
	"a reverted upgrade that formatted a node leads back to it":       "old-vault:3 stop-all wipe:m4 upgrade up@23 stop-all revert repair",
	"an adoption with the wrong roles leads back to the current ones": "plain:1 unmanage colocated repair",
	"a killed drain does not prevent an unclean election":             "four:1 remove up@3 stop-all wipe:m3 repair",
	"the run log has the new bootstrap controllers":                   "dedicated:1 dedicated dedicated up",

	"a stopped broker in ZooKeeper mode can be restarted":    "zookeeper:1 stop:m2 wait roll repair",
	"a machine is not replaced before it is adopted":         "plain:1 unmanage up@7 replace:m1 repair",
	"roles do not change during an adoption":                 "plain:1 unmanage up@21 dedicated repair",
	"a loss between two servers of one node can be repaired": "plain:1 unmanage up@23 lose:m3 repair",

	"a stopped quorum with old and new controllers can be started":        "aged:11 colocated colocated up@36 stop-all wipe:m3 repair",
	"a skipped migration leads back to the zookeeper section":             "zookeeper:7 migrate drop-zookeeper replace:m2 lose:m3 repair",
	"authentication can be disabled without a quorum":                     "secured:11 wipe:m2 security stop:m1 repair",
	"the ports can close after the quorum has stopped":                    "encrypted:11 security up wipe:m2 stop:m1 repair",
	"a quorum that is lost early in a role change is reported":            "dedicated:7 stop:m6 dedicated up@2 empty:m5 repair",
	"the machines with the metadata are replaced one at a time":           "plain:9 replace:m2 replace:m1 wipe:m3 repair",
	"a unit that was never installed does not count as running":           "plain:6 colocated up@6 wipe:m2 dedicated stop-all repair",
	"a removed broker returns and registers again":                        "four:1 remove up@4 off:m4 up on:m4 wait repair",
	"the ensemble is deleted while a member is off":                       "zookeeper:1 migrate up drop-zookeeper finalize@32 off:m1 up on:m1 repair",
	"a stopped broker is the last member of every ISR":                    "old:13 stop-all replace:m1 up@2 wait repair",
	"a refused removal of TLS keeps the CA":                               "vault:1 security up@25 wipe:m6 tls repair",
	"a reformatted former controller is swapped first":                    "plain:11 empty:m3 colocated up@14 wait repair",
	"an older version names both keys that it cannot remove":              "old-vault:1 stop:m4 wipe:m6 security tls repair",
	"stopped controllers start before an empty broker":                    "dedicated:7 wipe:m1 stop:m5 stop:m6 repair",
	"a reverted upgrade that never began allows a role change":            "plain:5 dedicated up@51 stop-all upgrade up@4 repair",
	"a wiped broker is rebuilt after a failed rolling restart":            "dedicated:2 wipe:m3 roll replace:m6 repair",
	"a restart with new bootstrap controllers needs no mark":              "vault:15 add up dedicated voters up",
	"a resumed run removes a broker before it elects leaders":             "zookeeper:13 heap up@6 replace:m2 up",
	"the first controller of a migration has no leader to follow":         "zookeeper:1 migrate up@46 heap repair",
	"a reload of unchanged key stores has no pending effect":              "secured:1 renew@4 colocated repair",
	"a lost broker that cannot be drained can be replaced":                "four:5 lose:m4 remove stop:m2 repair",
	"a controller that was removed while off can rejoin":                  "vault:3 off:m5 colocated up@35 on:m5 revert repair",
	"a stopped controller starts before a new broker":                     "old-vault:7 add stop:m5 wipe:m6 repair",
	"a recovery leaves a removed controller to ops up":                    "dedicated:3 colocated up@29 wipe:m3 recover repair",
	"the leader can leave right after another controller is back":         "dedicated:3 replace:m5 upgrade repair",
	"a lost voter leaves first if its successor is only a broker":         "plain:10 add upgrade up@22:m1 voters voters repair",
	"a broker that is unfenced after its gate can restart":                "four:12 security up@6 stop-all replace:m1 repair",
	"a member's gate does not wait for a crashed broker":                  "zookeeper:3 add up@1:m3 wait crash:m1 repair",
	"a departing controller's credentials outlast the others":             "dedicated:14 security up@36 replace:m5 revert enable-tls m4:_restart>kill up wait repair",
	"a plan says that one restart can replace another":                    "vault:14 rotate-ca@18 colocated colocated repair",
	"a returned machine is uninstalled before a refusal":                  "aged:11 off:m6 dedicated up on:m6 dedicated security stop-all repair",
	"a lost machine is not taken for an upgraded one":                     "aged:5 upgrade security up@19 revert colocated up@10:m4 repair",
	"an upgrade can be reverted after a quorum recovery":                  "dedicated:1 colocated up@25 replace:m2 upgrade up@18 lose:m3 repair",
	"a lost broker is replaced before TLS is disabled":                    "aged:2 tls up lose:m1 tls upgrade repair",
	"a lost broker is replaced before a switch to TLS is reverted":        "four:0 tls up@38:m1 tls repair",
	"a plan has the broker's steps if only its controller restarts":       "secured:7 colocated up renew",
	"three replacements can be reduced to one":                            "four:15 replace:m1 replace:m4 replace:m2 repair",
	"a recovery clears a dedicated controller's vote for itself":          "aged:8 dedicated up@26 replace:m3 finalize@16:m1 repair",
	"a voter can be declared again during a replacement":                  "old:7 add heap up@27 replace:m2 revert up@12 lose:m3 repair",
	"a replacement names a stopped voter that has no replicas":            "encrypted:9 add up replace:m1 empty:m5 repair",
	"a crashed broker that starts with its old files restarts later":      "aged:1 security up@15 empty:m2 up@8 repair",
	"a reverted role change clears a former voter's vote":                 "plain:14 colocated up@14 stop-all revert replace:m3 repair",
	"a crashed voter recovers while another one is watched":               "plain:4 empty:m1 security up@15 crash:m2 repair",
	"a role change restarts brokers that have renewed certificates":       "vault:14 dedicated colocated renew",
	"a rebuilt migration controller is not yet a voter":                   "zookeeper:15 migrate up empty:m2 up@5 repair",
	"a second dedicated controller is replaced before Kafka 4.3":          "old-vault:10 replace:m6 up lose:m4 repair",
	"two running brokers are replaced while the third is down":            "encrypted:11 empty:m3 replace:m1 replace:m2 repair",
	"a broker is stopped next to the controller whose port it takes over": "four:5 colocated up stop-all colocated up@5 wait repair",
	"an upgrade that also enables authentication is reverted":             "old:4 security upgrade up@22 revert repair",
	"a broker is wiped during the reload of its key store":                "old-vault:0 renew@15 wipe:m2 wait repair",
	"a recovery includes a successor that is no longer declared":          "plain:1 replace:m2 up@20:m1 replace:m5 repair",
	"a broker that an unfinished update added can be declared again":      "dedicated:14 colocated add up@31 revert balance repair",
	"leadership returns after a repair while another broker lagged":       "old:0 tls up@13 stop-all replace:m1 repair",
	"a restart loads the key store that an earlier run has written":       "vault:9 replace:m5 renew@40:m6 repair",
	"a former voter's old directory does not block a role change":         "plain:1 empty:m1 wait start>kill up wait controller:m4 up succeeds",
	"a controller starts before the broker that knows no other":           "plain:1 controller:m4 remove_voter>kill up wait stop:m4 stop:m1 start:m1 wait up succeeds",
	"a removed controller that the quorum needs is started":               "dedicated:1 replace:m6 stop:m6 wait add_voter>kill up destroy-disks:m5 wait up refused=controller_on_m6 repair",
	"an uninstalled controller with a needed vote returns":                "dedicated:1 replace:m6 add_voter>kill up reinstall:m6 destroy-disks:m5 wait up refused=node_on_m6_again repair",
	"an uninstalled broker with a needed vote returns":                    "plain:1 add up drain remove put>kill up reinstall:m5 destroy-disks:m2 wait up refused=node_on_m5_again repair",
	"a broker that knows no remaining controller is stopped":              "plain:1 controller:m4 3*remove_voter>kill up revert 2*add_voter>kill up wait stop:m4 wait up prints=systemctl_stop repair",
	"a controller that is declared again gets a certificate":              "vault:9 security up@10 stop-all wipe:m4 colocated up@4 repair",
	"a voter that was stopped for its replacement can start again":        "old:15 replace:m2 up@7 colocated up stop-all lose:m3 repair",
	"no hint stops a broker on a lost machine":                            "four:6 colocated up@2:m4 repair",
	"a role change does not load the file of a reverted security switch":  "encrypted:10 security up@9 add dedicated security up refused=security_is_changing repair",
	"a role change does not load the file of a reverted removal of TLS":   "encrypted:1 tls up@13 revert dedicated up refused=in_the_same_run repair",
	"a role change does not load the file of a reverted switch to TLS":    "plain:1 tls up@23 revert dedicated up refused=in_the_same_run repair",
	"a replacement deletes the override that a killed renewal has left":   "encrypted:8 renew@4 replace:m1 repair",
	"departing controllers with the metadata need no quorum recovery":     "four:0 replace:m3 empty:m1 replace:m2 repair",
	"an unclean election works while a lost broker is cordoned":           "four:5 remove up@2 stop-all empty:m4 repair",
	"a new controller can be lost between its formatting and its start":   "secured:13 dedicated up@7 stop-all renew@23:m5 repair",
	"a stopped quorum of six voters can start after a revert":             "aged:10 dedicated colocated up@40 stop-all revert repair",
	"a stopped cluster does not start with a change that discards its CA": "secured:0 dedicated up@65 security stop-all tls up refused=in_the_same_run repair",
	"all migration controllers run before a new broker is in KRaft mode":  "zookeeper:10 heap migrate finalize@55 add up@27 wipe:m2 repair",
	"an upgrade that ends a role change can replace a lost controller":    "secured:5 dedicated up@79 upgrade up@21:m5 repair",
}

func TestRegressions(t *testing.T) {
	for name, actions := range regressions {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, err := play(t, strings.Fields(actions))
			if listScenario(s); err != nil {
				t.Fatal(failureOf(s, err))
			} else if s.misfired {
				t.Fatal(failureOf(s, errors.New("an action or an interruption no longer applies")))
			}
		})
	}
}

func TestTLSSwitch_StartsNewControllerInOneRun(t *testing.T) {
	for _, actions := range []string{"replace:m4", "lose:m4 wait replace:m4", "wipe:m4 wait"} {
		s, err := play(t, strings.Fields("dedicated:3 tls "+actions+" up"))
		if err != nil || !s.last.succeeded || s.checkRepaired() != nil {
			t.Error(failureOf(s, err))
		}
	}
}

func TestSecuritySwitch_EarlyRevertKeepsPortsClosed(t *testing.T) {
	s, err := play(t, strings.Fields("secured:1 security up@1 revert up"))
	if err != nil || !s.last.succeeded || slices.Contains(s.world.Principals(), "User:ANONYMOUS") {
		t.Error(failureOf(s, err))
	}
}

func TestUp_SucceedsIfMachineReturnsAfterPlan(t *testing.T) {
	s := mustPlay(t, "plain:1 off:m3 wait heap")
	err := s.execute(t, func(ctx context.Context, r *run) error {
		r.onPrompt = func() {
			r.world.PowerOn("m3")
			time.Sleep(pause)
			r.previewed = nil
		}
		return commands["up"](ctx, r)
	}, interruption{}, nil).check()
	if err != nil || !s.last.succeeded {
		t.Error(failureOf(s, err))
	}
}

func TestProvider_LowersTopicMinISRBeforeFirstRestart(t *testing.T) {
	for _, change := range []string{"heap up", "tls up", "dedicated up"} {
		t.Run(change, func(t *testing.T) {
			s := newDiskScenario(t, "plain:1")
			if message := s.ops("config set topic orders min.insync.replicas=3 --yes", interruption{}); message != "" {
				s.fatalf("got %q", message)
			}
			s.file.declaresOrders = true
			if r := s.execute(t, commands["up"], interruption{}, nil); r.previewed.Changes || !s.last.succeeded {
				s.fatalf("declaring a topic must not update the brokers")
			}
			earlier := len(s.trace)
			s.must(change)
			before, _, restarts := strings.Cut(strings.Join(s.trace[earlier:], "\n"), "restart weir-kafka.service")
			if !restarts || !s.last.succeeded || !strings.Contains(before, `alter the configs of TOPIC "orders"`) {
				s.fatalf("the topic was not changed before the first restart")
			}
		})
	}
}

// The diagnosis of a quorum relies on this order: while the old node is installed, its successor has never run.
func TestReplacement_UninstallsOldNodeBeforeFormattingSuccessor(t *testing.T) {
	for name, c := range map[string]struct{ cluster, edits string }{
		"running":                      {"plain:1", "replace:m2"},
		"stopped, with authentication": {"plain:1", "stop:m2 replace:m2 security"},
		"stopped, with a TLS switch":   {"plain:1", "stop:m2 replace:m2 tls"},
		"stopped, with a role change":  {"plain:1", "stop:m2 replace:m2 dedicated"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newDiskScenario(t, c.cluster)
			earlier := len(s.trace)
			s.must(c.edits + " up succeeds")
			before, _, formats := strings.Cut(strings.Join(s.trace[earlier:], "\n"), "format the data directories")
			if uninstalled := strings.Contains(before, "m2: rm /opt/weir/kafka/current"); !formats || !uninstalled {
				s.fatalf("got a formatted successor: %t, and m2 uninstalled before that: %t, want both", formats, uninstalled)
			}
		})
	}
}

func TestUncleanElection_CordonedLostBrokerLeaves(t *testing.T) {
	s := newDiskScenario(t, "four:5")
	s.must("remove up@2 stop:m2 wait stop-all empty:m4 revert up wait")
	if message := s.ops("topic elect --unclean --yes", interruption{}); message != "" || !s.traced("after an unclean election") || !strings.Contains(s.ended.output, "broker 4 leaves") {
		s.fatalf("got %q, want an election without broker 4", message)
	}
}

// A stopped broker that comes first could be unfenced just before the election.
func TestUncleanElection_ReordersPastStoppedBroker(t *testing.T) {
	s := newDiskScenario(t, "dedicated:1")
	s.must("stop:m2 stop:m1 wait lose:m3 wait start:m2 wait elect")
	if !s.traced("is reassigned to [2 1 3]") || !s.traced("is reassigned to [1 2 3]") || !s.traced("after an unclean election") {
		s.fatalf("got %q, want an election with broker 2 first, and then the original order", s.last.message)
	}
}
