// Package simulator runs weir's real commands and provider against package model, in virtual time. A scenario is
// a list of actions: edits of the stack file, commands and faults. The simulator can kill a command after any of its
// mutations, checks the invariants after every action, and finally follows the printed hints to a healthy cluster.
//
// Only tests use this package.
//
// # Running it
//
// TestInterruptions kills each procedure after each of its changes, and continues with a resume, a revert, the loss of each
// machine, ops repair and each other procedure. It also loses each machine at that point without a kill. TestRandom runs seeded
// sequences of edits, commands and faults, and TestOutages applies each edit while some nodes are stopped. TestFaults runs the
// procedures during partitions, with frozen or lagging nodes, and with lost responses. TestHazards plays a fixed list of
// mistakes and faults that weir must refuse or wait out. The TestBoot tests cut the power, and boot the machines in every order without a command.
// `make simulate` runs a sample of these tests and all other tests of this
// package, which `make test` omits. To run every interruption, which takes hours:
//
//	make simulate SAMPLE=1 SEEDS=100000
//
// A failure prints the trace of the shortest scenario that shows it, and the command that replays it. actions.go and hazards.go
// describe the words of a scenario. A scenario whose faults did not apply is checked, but is not counted as a run.
// A command that exceeds -command-timeout in real time ends the process, which prints the scenario and all stacks.
//
// `make soak SHARD=mutants` disables a seeded sample of the conditions that refuse or wait, one at a time. It logs for each
// whether the searches find it, only its package's unit tests do, or it survives, and lists the conditions that are true in no
// scenario. It fails if the searches miss the check for a full ISR or for the quorum, or find too little of the sample;
// mutants_soak_test.go has the thresholds. The same shard disables every refusal and wait of the quorum's planner. To draw
// another sample:
//
//	go test -tags soak -v -timeout 0 ./ops/internal/simulator -run TestMutants_Soak -mutant-seed 2 -mutants 40
//
// Hazards are listed, because random scenarios rarely contain an operator's mistake. Mutants are drawn at random, because
// chosen ones would favor the checks that the simulator is known to exercise. In the default sample of 20, the searches
// find 16, and dedicated tests find the other 4.
//
// # Extending it
//
//   - Add a new script to model/script.go, and a new Kafka request to model/server.go. The simulator fails on an unknown one.
//   - Add a hint that asks for more than ops up to remedies in operator.go. Otherwise, it counts as a dead end.
//   - For a new safety check, add the mistake or fault that it catches to hazardous in hazards_test.go, or write a unit test if
//     the model cannot show it.
//   - After you fix a fault, add its scenario to regressions_test.go. A regression test fails if any of its actions no longer
//     applies.
//
// # Scenarios
//
// Commands run from their command lines, in a temporary project with a state file, its history and run logs, which a kill
// also copies. The operator answers their prompts, reads their messages, and otherwise knows only its own edits and which
// machines and disks are gone.
//
// A machine can lose its disks, be lost permanently, or be off during a command. A temporary fault lasts for one command: a
// machine is partitioned from the others in one or both directions, or from the workstation; its servers are frozen; its
// replicas lag; or its ZooKeeper member stops. A request or script can also take effect and then time out.
//
// # Invariants
//
//   - No acknowledged record is lost while any disk has it, even if a hint suggested the loss.
//   - weir takes no partition below its minimum ISR, and the quorum not below a majority, unless a warning names that
//     machine and that partition or the quorum.
//   - A registered broker stops only while every partition has a full ISR, unless it has no replicas and is being
//     removed, or it does not fetch and all other replicas of its partitions are in sync.
//     weir is allowed 3 s to notice a fault, or a broker that has registered again.
//   - A restarted broker that is in sync leads its partitions again before the next one restarts.
//   - weir names the unreachable peers before it stops a broker that is cut off from its controller.
//   - The gate after a restart passes only once the server has rejoined, or a removed broker has been fenced.
//   - An update of a settled cluster that exits with 0 leaves it healthy and as declared at that moment. Each node can then
//     restart, and so can all of them together.
//   - Feature levels are raised, and a migration becomes irreversible, only with --yes-finalize.
//   - An update that reports no changes has written no Kafka configuration, and no machine changes after its lock is lost.
//     No broker stops while any lock is lost.
//   - After a successful update of a settled cluster, the run log has the previewed steps of each machine, in order and with
//     the same diffs, and no others, apart from formatting empty data directories, and removing unused releases and the
//     dynamic configs of a broker that was down. The plan of a change with several steps shows their net effect. Then every
//     previewed file and service must change, the headlines must be logged in order, except for the last, waits and
//     deletions, and no machine may be interrupted more than twice for each step.
//   - ops repair changes nothing while an update is unfinished, unless a ZooKeeper member or a replica is damaged.
//   - No ZooKeeper member copies a diverged leader, loses its data without a quorum, or goes through an election with damaged files.
//   - With kafka.rebuildThrottle, an update throttles a broker before it starts without its replicas, or warns. No throttle
//     or demotion of a rebuild outlasts a successful update.
//   - No undeclared principal has access. ops up exits with 10 while a secured cluster accepts anonymous clients.
//   - After the loss of one machine, the hints lead to a healthy cluster within five commands, or nine if all nodes have
//     also stopped.
//
// # Limits
//
// The search skips these cases, in which the last invariant is known not to hold or has not been checked:
//
//   - A machine is lost after the quorum has already lost its majority.
//   - A second machine is lost while a ZooKeeper member is being replaced.
//   - A cluster that uses ZooKeeper is stopped, and also loses a disk or a machine.
//   - A machine is lost while it has two of four voters, as one briefly does during the finalization of a migration. Kafka
//     3.9 has no quorum recovery.
//
// The search can report two behaviors that are deliberate:
//
//   - A repair waits for no preferred election, as when a broker restarts because its co-located controller has lost its disk.
//   - A removed controller that only the workstation cannot reach keeps running outside the quorum. The update warns and succeeds.
//
// The seed of a random scenario chooses whether the provider runs as under ops or as under the Pulumi CLI. The resources Preflight and
// Verification run in neither mode.
//
// Random scenarios do not include adoption. Only the fixed hazards replace a machine in place, as a Pulumi program does.
package simulator
