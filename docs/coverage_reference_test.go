package docs

import (
	"cmp"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/testenv/golden"
)

// coverage names the main tests of each feature, separated by commas. A name is a test function, or a scenario of
// testenv/e2e/suites_test.go. After a slash, it can name a step or a case, which must be a string in the same file.
var coverage = []struct{ feature, tests string }{
	{"Debian 13", "TestDebian13_SecuredCluster_Soak"},
	{"uutils, sudo-rs and Java 25", "Article_ClusterMatchesToTheLetter, TestUutils_SecuredCluster_Soak"},
	{"A virtual machine, with a power cut, a reboot and a missing disk", "TestVM_Soak"},
	{"The `.deb` package, the getting started guide, and the `ops` commands of the GitHub pipelines", "Package_WorksWithoutCheckout, GettingStarted_RoundTrip"},
	{"Kafka 0.8.2.1", "Article_ClusterMatchesToTheLetter"},
	{"Kafka 3.9 with ZooKeeper, and the README's `pulumi up`: three nodes, both jobs, verification and a rolling restart", "Readme_PulumiUp, PulumiCLI_StackLifecycle"},
	{"`make env` in a new clone", "TestPulumiUp_WorksInNewClone_Soak"},
	{"Kafka 4.4 in combined mode", smoke + "/secured KRaft, KRaft_Lifecycle"},
	{"Kafka 4.0 to 4.3, upgrades and downgrades", "TestInterruptions/upgrade, Upgrade_ResumesAfterKill, TestVersions_UpgradeUnderLoad_Soak, TestVersions_SecuredNode_Soak"},
	{"Migration from ZooKeeper to KRaft", "TestInterruptions/migration, TestMigration_RollsBackAndResumesFromAnyPhase_Soak"},
	{"Adoption", "TestInterruptions/adoption, Adopt_PreservesDataAndIDs, TestAdopt_DedicatedControllers_Soak, TestAdopt_MutualTLS_Soak"},
	{"Dedicated controllers and role changes", "TestInterruptions/to-dedicated, Roles_MoveToDedicatedControllersResumesAfterKill, TestRoles_GrowSwitchAndShrink_Soak"},
	{"Faults during a role change", "TestReplay_QuorumWithBrokerOnlyNode_Soak, TestReplay_QuorumOfThreeVoters_Soak, TestReplay_QuorumOfOneVoter_Soak"},
	{"Quorum recovery", "TestInterruptions/recovery, QuorumRecovery_ResumesAfterKill, TestSoakQuorumRecovery_Combined"},
	{"Rolling restarts and receipts", smoke + "/rolling restart, TestInterruptions/roll, TestRollingRestart_StopsWhenCanaryRecordsAreLost_Soak"},
	{"Restarts during a network partition or with a frozen broker", "TestFaults, TestReplay_NetworkFaults_Soak"},
	{"Restarts in batches", "TestBatches_SixtyBrokersInThreeRacks, TestBatches_Soak"},
	{"Hooks and pacing, with `ops`", "TestPacing_ResumesFailedHooksElsewhere, TestPacing_Soak"},
	{"Reboots", "RollingReboot_RebootsOnlyMachinesThatRequireIt, TestUp_RestoresClusterAfterHostReboot_Soak"},
	{"Resuming an interrupted run", "TestInterruptions, Upgrade_ResumesAfterKill, CARotation_ResumesAfterKill, TestUp_ResumesAfterEveryStep_Soak, TestUp_RecoversFromRandomKills_Soak"},
	{"Resuming a run of the previous release", "TestReleased_InterruptedProceduresResume_Soak"},
	{"Changes while a machine is down", "TestOutages, TestUp_AppliesChangesWhileMachineIsDown_Soak"},
	{"Random sequences of commands, compared with the acknowledged records", "TestRandom, TestDays_KRaft_Soak, TestDays_ZooKeeper_Soak, TestDays_Pulumi_Soak"},
	{"The preview matches the update", "TestRandom, Preview_MatchesUp"},
	{"The counts of expiring records, and harmful settings", "TestExpiry_Soak, TestHarmfulSettings_Soak, TestSettings_DeadAdvertisedAddress_Soak"},
	{"A wrong clock on the workstation, and imports of old records", "TestRetention_UsesClusterTime_Soak"},
	{"Drift and `ops repair`", smoke + "/alert and repair, Drift_ReportedAndRepairedWithMinimalRestarts, TestRepair_Soak, TestManual_GoExampleRuns_Soak, TestProgram_LowLevelRepair_Soak"},
	{"Faults in `ops status`, `doctor` and `verify`", "Verify_ReportsFaults, TestHealth_CommandsAgree_Soak, TestDamage_UnfinishedSetup_Soak"},
	{"Damaged replicas and controllers, and harmful dynamic settings", "TestDamage_CombinedNodes_Soak, TestDamage_DedicatedControllers_Soak, TestDamage_ZooKeeper_Soak"},
	{"Moved and read-only replicas, and the removal of a log directory", "TestDamage_LogDirectories_Soak"},
	{"Deleted, truncated and inaccessible files, and crash loops", "TestDamage_Files_Soak, TestDamage_DefaultStackFiles_Soak, TestDamage_Crashes_Soak"},
	{"Restarts, maintenance and repairs with damaged brokers", "TestGates_Soak, TestDamage_DuringUpdate_Soak"},
	{"Damaged and diverged ZooKeeper members, and deleted znodes", "TestDamage_Ensemble_Soak, TestDamage_TopicZnode_Soak, TestDamage_OnlyMember_Soak, TestVerify_BusyEnsemble_Soak"},
	{"An ensemble that has lost all its data", "TestDamage_WholeEnsemble_Soak"},
	{"Recovering a lost stack file or state", "Recover_RebuildsStackFileWithoutRestart, TestSecuredCluster_SurvivesStateLoss_Soak"},
	{"Machines behind NAT, disabled forwarding and `monitoring.bind`", "CloudVM_BehindNAT"},
	{
		"A firewall that drops everything except SSH, round-trip times of 100 and 300 ms, and one login for each machine",
		"Article_ClusterMatchesToTheLetter/distance, " + smoke + "/rolling restart, " + smoke + "/distant preview",
	},
	{"SSH rate limits and `MaxSessions 2`", "SSH_CommandsStayBelowRateLimit, SSH_CommandsWorkWithTwoSessions"},
	{"Preflight, SSH methods and offline installation", "Preflight_ReportsMachineAndCheck, SSH_MachineIsReachedByEveryMethod, Install_OfflineWithNetworkRefused, Offline_BehindJumpHost"},
	{
		"Guards with every optional key omitted",
		"TestDefaults_StackFile_Soak, TestDefaults_Cluster_Soak, TestDefaults_UpgradeFromRelease_Soak",
	},
	{
		"Default tuning, and a first start that fails",
		"TestTuning_ReachesReleasedClusterAtItsRestart_Soak, TestFirstInstallation_ExplainsFailedStart_Soak",
	},
	{"Adding, replacing and removing machines", "TestInterruptions/replacement, TestReplaceMachine_UnderLoad_Soak, TestUp_RebalancesWhenScaling_Soak"},
	{"Rebalancing and reassignment", "TestInterruptions/rebalance, TestSoakReassignment, TestTraffic_BalancesSkewedLoad_Soak"},
	{"Lost locks, and a workstation that sleeps or disconnects", "TestRollingRestart_SurvivesWorkstationFaults_Soak"},
	{"A setting that keeps a broker out of sync", "TestUp_RevertsSettingThatKeepsBrokerOutOfSync_Soak"},
	{"Maintenance", "TestMaintenance_Scenarios, TestMaintenance_Soak"},
	{"Racks and JBOD", "KRaft_Lifecycle/new log directory, TestUp_AppliesRacksAndRejectsRemovingUsedDisk_Soak"},
	{"Replaced and unmounted disks, and throttled rebuilds", "TestUnmountedDisk, TestRebuild, TestDisks_Soak, TestRebuild_Soak"},
	{"Full disks", "TestFullDisk, TestFullDisks_Soak"},
	{"A boot with damaged brokers", "Readme_PulumiUp, TestBoot_ZooKeeper_Soak, TestBoot_KRaft3_Soak, TestBoot_Secured_Soak, TestBoot_ZooKeeperWaits_Soak, TestBoot_KRaftWaits_Soak"},
	{"Saved records of a returning replica", "TestBoot_SavesRecords_ZooKeeper_Soak, " +
		"TestBoot_SavesRecords_Secured_Soak, TestBoot_SavesRecords_OfflinePartition_Soak"},
	{"The start check, compared with plain Kafka", "TestBootDifferential_ZooKeeper_Soak, " +
		"TestBootDifferential_Combined_Soak, TestBootDifferential_Dedicated_Soak"},
	{"Power failures", "PowerFailure_NothingIsLostSilently, TestPowerFailure_NoSilentDataLossInAnyRestartOrder_Soak"},
	{"TLS, SCRAM, mTLS, users and ACLs", smoke + "/secured KRaft, SecuredCluster_EnforcesAccessControl"},
	{"Denied requests in `ops doctor`, and default quotas", "TestSummarize_RealLog_WithJVM, TestUsers_DenialsQuotasAndExport_Soak"},
	{"Kafka Streams and Apicurio Registry as clients", "TestNextToKafka_Soak"},
	{"Open ports in a secured cluster, and reused user names",
		"TestSecurity_RemovedUsersRegainNothing_Soak, TestSecurity_NothingIsOpenByAccidentWithPulumi_Soak"},
	{"Enabling and disabling TLS or authentication", "TestInterruptions/enable-security, SecuritySwitch_ResumesAfterKill, TestSecurity_DisabledThenTLSSwitchedUnderLoad_Soak"},
	{"Certificate renewal and CA rotation", "TestInterruptions/reissue, SecuredCluster_EnforcesAccessControl/certificate renewal, CARotation_ResumesAfterKill"},
	{"Your own CA or key stores", "TestSecuredCluster_SwitchesToExternalCA_Soak, TestCertificateFiles_ReloadedAfterRenewal_Soak"},
	{"External listeners, and OAuth with a test identity provider", "SecuredCluster_EnforcesAccessControl/external listener and OAuth, TestExternalClients_ProduceAndConsumeThroughProxy_Soak"},
	{"Topic and group commands", "Topic_CreateUpdateAndDelete, Scripts, TestRecreatedTopics_Soak"},
	{"Lag, stuck consumers and resets, for all four group types", "TestGroups_WithJVM, TestGroups_MatchKafkaTools_Soak"},
	{"Transactions, and deleting records", "TestTransactionsAndDeletions_WithJVM"},
	{"Commands with a client's own credentials", "TestClientConfig_WithJVM"},
	{"Team files and `ops stack export`", "TestExport_UpChangesNothing_Soak"},
	{"Plugins, and tiered storage in a directory", "KRaft_Lifecycle/plugin, TestPlugins_Lifecycle_Soak, TestTieredStorage_Lifecycle_Soak"},
	{"Monitoring", smoke + "/alert and repair, Monitoring_AlertsFireAndResolve, TestAlerts_FireOnClusterFaults_Soak"},
	{"Kafka Connect with Debezium", "Connect_CopiesTableBetweenDatabases, TestConnect_Acceptance_Soak"},
	{"Mirrors", smoke + "/Connect and mirror, Mirror_GroupCutsOver, TestMirror_Faults_Soak"},
	{"Backup to a directory, and restore", smoke + "/backup and restore, TestBackup_Ledger_Soak"},
	{"Backup drills", "Backup_RestoresDeletedTopicAndGroup"},
	{"Backup to S3 (SeaweedFS), versioning and encryption", "TestBackup_Acceptance_Soak, TestBackup_VersionedBuckets_Soak, TestBackup_Encryption_Soak"},
	{"ZooKeeper's address, and the packet filters of monitoring and HDFS",
		"TestEnsemble_ListensOnlyOnMachineAddress_Soak, TestHDFS_FiltersMachinesWithNames_Soak, " +
			"TestMonitoring_SecuredClusterAcceptsOnlyItsMachines_Soak"},
	{"HDFS and Spark", "Smoke_SparkCountsWithCheckpointsOnHDFS, HDFS_PreservesData, Spark_CountsEveryMessageOnce"},
	{"The demo's calculator under faults", "Calculator_CountsExactlyOnceAcrossKills, TestCalculator_ExactlyOnceUnderRandomFaults_Soak, TestCalculator_RebuildRestoresHealth_Soak"},
	{"A live ranking with nginx and rsyslog", "TestSite_LiveRecipeAndDashboard_Soak, TestSite_WrongTemplateAndClock_Soak"},
	{"Ranking a real site, and recovering its totals", "TestSite_FollowsManual_Soak, TestSite_TotalsSurviveLostMachine_Soak, TestCalculator_ResumesFromSnapshots_Soak, TestCalculator_KeepsTotalsAcrossBreaks_Soak"},
	{"`ops test`", "NoRoute_CopyEnforcesACLs, OpsTest_RemovesClusterAfterKill, OpsTest_RunsInParallel, OpsTest_FeedsConsumer, OpsTest_ServesContainers"},
	{"Reusable test clusters", "Reuse_SharesResetsAndReplaces, Reuse_ReplacesChangedMachines, Reuse_NeedsRoute, " +
		"TestReuse_LooksNew_Soak, TestReuse_RestartRevivesNoSetting_Soak, TestReuse_ServesPytestAndJUnit_Soak"},
	{"`ops test` in CI jobs", "OpsTest_RunsInCIJobs, OpsTest_FillsCache, OpsTest_SharesEngine"},
	{"Containers without a route to their addresses", "NoRoute_CopyEnforcesACLs, NoRoute_ExamplesNeedTheirACL, NoRoute_StackSurvivesRestarts"},
	{"TypeScript and Python programs, topics with a client's credentials, and `pulumi import`", "Examples_PlatformAndApplication"},
	{"Users with a client's credentials, `getTopic`, drift checks and failed logins", "TestTeam_SharesPlatformCluster_Soak, " +
		"TestTeam_ManagesUsersInForeignCluster_Soak, TestTeam_ComparesWithForeignCluster_Soak"},
	{"Renames, previews and consents with the Pulumi CLI", "Program_KeepsDeclaredObjects, Program_DeletesOnlyItsOwnTopics, Program_PreviewNamesLosses, Program_HintsWorkAfterFaults, Program_ConfirmsIrreversibleSteps, TestProgram_KeepsOtherComponents_Soak, TestProgram_UpgradesFromRelease_Soak"},
	{"`Cluster` resources in Go and YAML", "Component_GoExampleSurvivesReplacedMachine, TestComponent_YAMLExample_Soak, TestManual_YAMLSnippetsPreview_Soak"},
	{"Replica moves and verification with the Pulumi CLI", "TestProgram_Lifecycle_Soak, TestProgram_Verification_Soak"},
	{"State in S3, with a mock server", "TestSharedStateInS3_Soak"},
}

const smoke = "Smoke_MigratesAndOperatesSecuredCluster"

const coverageIntroduction = `<!-- Generated from docs/coverage_reference_test.go; go test ./docs -run Reference -update rewrites it. -->

# Test coverage

This page lists the main tests of each feature and where they run. Unit tests are omitted; see also [what is untested](#untested).

A change must pass ~.ci/run~ before it is merged. The other tests run only on request, with ~make e2e SUITE=NAME~ or ~make soak SHARD=NAME~.
Tests use real servers, by default in Debian 12 containers, unless they are marked as running in [the simulator](../design.md#the-simulator).
~.ci/run~ samples the simulator's interruptions and random scenarios.
With ~DELAY=100ms~, the scenarios of ~testenv/e2e~ run behind a firewall that drops everything except SSH, and with that round-trip time.
~go doc ./testenv/e2e~ describes this option.

| Feature | In ~.ci/run~ | On request |
|---|---|---|
`

const coverageGaps = `
## Untested

The workflows in ~.github~ schedule the soak tests and the vulnerability check daily, but have never run.

No test uses:

- <a id="state-backends"></a>State in Pulumi Cloud, Google Cloud Storage or Azure. State in S3 is tested with a mock server.
- <a id="pipelines"></a>GitHub or GitLab, even for the workflows in ~.github~. A test runs the ~ops~ commands of [the GitHub pipelines](../teams.md#run-weir-in-a-pipeline).
- AWS or NFS for backups, or an object store for tiered storage.
- Kafka 3.9 for the ~ops transaction~ commands.
- Pulumi's language hosts for Node.js and Python. The examples run with Pulumi's CLI and runtimes, but another launcher.
- Pulumi's language host for Go, unless it is installed. ~make env~ prefers it, but a compiled CLI does not have it and uses weir's ~testenv/languagehost~. ~pulumi new~, ~package add~ and the starter project, from ~install~ to ~destroy~, were run manually with Pulumi's host, version 3.256.0.
- A real VPN, container registry or download of the Pulumi CLI. Routes in a network namespace and servers on loopback stand in.
- The ~.rpm~ package, hooks with ~pulumi up~, or ~ops disk free --reserve-only~.
`

// TestCoverageReference_IsUpToDate derives where each test runs from .ci/run, the Makefile, the suites and the shards.
func TestCoverageReference_IsUpToDate(t *testing.T) {
	index := indexTests(t)
	var page strings.Builder
	page.WriteString(strings.ReplaceAll(coverageIntroduction, "~", "`"))
	for _, row := range coverage {
		var always, onRequest []string
		for name := range strings.SplitSeq(row.tests, ", ") {
			where, inCI := index.locate(t, name)
			if entry := fmt.Sprintf("`%s` (%s)", name, where); inCI {
				always = append(always, entry)
			} else {
				onRequest = append(onRequest, entry)
			}
		}
		cell := func(tests []string) string { return cmp.Or(strings.Join(tests, "<br>"), "None") }
		fmt.Fprintf(&page, "| %s | %s | %s |\n", row.feature, cell(always), cell(onRequest))
	}
	page.WriteString(strings.ReplaceAll(coverageGaps, "~", "`"))
	golden.File(t, "reference/coverage.md", page.String())
}

// A written claim about a suite or a shard would become false unnoticed when a test moves.
func TestCoverage_OverviewsNameNoSuiteOrShard(t *testing.T) {
	for _, page := range []string{"platforms.md", "../README.md"} {
		prose := fence.ReplaceAllString(read(t, page), "")
		for _, name := range submatches("((?:SUITE|SHARD)=[^`]+|(?:suite|shard)s?\\s`[^`]+`)", prose) {
			t.Errorf("%s mentions %s; add the feature to coverage, and link to reference/coverage.md", page, name)
		}
	}
}

// testIndex describes the repository's tests. Its maps are keyed by the name of a test function or a scenario.
type testIndex struct {
	files        map[string][]string
	suite, shard map[string]string
	// ciTargets and ciSuites are the make targets and the suites that .ci/run runs.
	ciTargets, ciSuites []string
}

func indexTests(t *testing.T) testIndex {
	t.Helper()
	run, makefile := read(t, "../.ci/run"), read(t, "../Makefile")
	index := testIndex{
		files:     testFiles(t),
		suite:     sections(read(t, "../testenv/e2e/suites_test.go"), `^func Test(\w+)\(`, `^\tt\.Run\("(\w+)"`),
		shard:     sections(read(t, "../.ci/shards"), `^([a-z0-9-]+):`, `^ .* (Test\w+)$`),
		ciTargets: submatches(`(?m)^timed make ([a-z0-9 ]+)`, run),
		ciSuites:  submatches(`(?m)^timed make e2e SUITE=('[^']+'|\w+)`, run),
	}
	for suite, target := range sections(makefile, `^([a-z0-9%-]+):`, `^\t@\$\(MAKE\) .*\bsuite-(\w+)`) {
		if slices.Contains(index.ciTargets, target) {
			index.ciSuites = append(index.ciSuites, suite)
		}
	}
	return index
}

// sections maps the name in each line that matches entry to the name, in lower case, in the latest line that matches header.
func sections(text, header, entry string) map[string]string {
	owners, current := map[string]string{}, ""
	for line := range strings.SplitSeq(text, "\n") {
		for _, name := range submatches(header, line) {
			current = strings.ToLower(name)
		}
		for _, name := range submatches(entry, line) {
			owners[name] = current
		}
	}
	return owners
}

// testFiles returns the files that define each test function and scenario.
func testFiles(t *testing.T) map[string][]string {
	t.Helper()
	files := map[string][]string{}
	for _, part := range []string{"infra", "provision", "jobs", "ops", "testenv"} {
		err := filepath.WalkDir("../"+part, func(path string, _ fs.DirEntry, err error) error {
			if err == nil && strings.HasSuffix(path, "_test.go") {
				for _, function := range submatches(`(?m)^func ([Tt]est\w+)\(t \*testing\.T\)`, read(t, path)) {
					name := strings.TrimPrefix(function, "test")
					files[name] = append(files[name], path)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// locate describes where a test runs, and reports whether .ci/run includes it.
func (x testIndex) locate(t *testing.T, name string) (where string, inCI bool) {
	t.Helper()
	test, step, hasStep := strings.Cut(name, "/")
	files := x.files[test]
	if len(files) != 1 {
		t.Errorf("%s is defined in %v, want one file", test, files)
		return "", false
	}
	if hasStep && !strings.Contains(read(t, files[0]), `"`+step+`"`) {
		t.Errorf("%s has no step or case %q", files[0], step)
	}
	suite := x.suite[test]
	if strings.HasSuffix(test, "_WithJVM") {
		suite = "jvm"
	}
	switch {
	case x.shard[test] != "":
		return "`SHARD=" + x.shard[test] + "`", false
	case suite != "":
		return "`SUITE=" + suite + "`", slices.Contains(x.ciSuites, suite)
	case filepath.Base(filepath.Dir(files[0])) == "simulator":
		return "simulator", slices.Contains(x.ciTargets, "simulate")
	}
	t.Errorf("%s belongs to no suite or shard, and is not a test of the simulator", test)
	return "", false
}
