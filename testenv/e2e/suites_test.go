package e2e

import "testing"

// This file lists every suite's scenarios in the order in which they run. A new suite must also be added to SUITES
// in .ci/suites.mk. A test in .ci/tools/lint checks that both lists are complete.

// TestArticle builds the article's cluster on three bare machines. It is the suite that `make test` runs.
func TestArticle(t *testing.T) {
	t.Run("Article_ClusterMatchesToTheLetter", testArticle_ClusterMatchesToTheLetter)
}

// TestSmoke starts every component once, on as few clusters as possible. .ci/run runs it and TestArticle.
func TestSmoke(t *testing.T) {
	t.Run("Readme_PulumiUp", testReadme_PulumiUp)
	t.Run("Smoke_MigratesAndOperatesSecuredCluster", testSmoke_MigratesAndOperatesSecuredCluster)
	t.Run("Smoke_SparkCountsWithCheckpointsOnHDFS", testSmoke_SparkCountsWithCheckpointsOnHDFS)
	t.Run("NoRoute_CopyEnforcesACLs", testNoRoute_CopyEnforcesACLs)
}

// TestCluster uses the shared cluster, which runs ZooKeeper, Kafka and the demo. Every scenario gets it from
// [cluster] and must leave it healthy.
func TestCluster(t *testing.T) {
	t.Run("Up_SecondRunChangesNothing", testUp_SecondRunChangesNothing)
	t.Run("StoppedBroker_ReportedByVerifyAndStartedByUp", testStoppedBroker_ReportedByVerifyAndStartedByUp)
	t.Run("ManualChange_ShownByPreviewAndRevertedByUp", testManualChange_ShownByPreviewAndRevertedByUp)
	t.Run("KafkaTools_AcceptLegacyFlagsFromArticle", testKafkaTools_AcceptLegacyFlagsFromArticle)
	t.Run("KafkaTools_UpstreamRejectsAbbreviatedFlag", testKafkaTools_UpstreamRejectsAbbreviatedFlag)
	t.Run("Calculator_CountsExactlyOnceAcrossKills", testCalculator_CountsExactlyOnceAcrossKills)
	t.Run("Status_ReportsLeadersAndServices", testStatus_ReportsLeadersAndServices) // also covers recovery from those kills
	t.Run("Up_ReportsAllConfigErrorsBeforeConnecting", testUp_ReportsAllConfigErrorsBeforeConnecting)
	t.Run("DataDir_RejectsChangeThatLosesOnlyReplica", testDataDir_RejectsChangeThatLosesOnlyReplica)
	t.Run("Drift_ReportedAndRepairedWithMinimalRestarts", testDrift_ReportedAndRepairedWithMinimalRestarts)
	t.Run("Drift_ReportsUnreachableMachine", testDrift_ReportsUnreachableMachine)
	t.Run("Calculator_CountsNewPartition", testCalculator_CountsNewPartition)
	t.Run("Calculator_NothingIsLostOrCountedTwiceUnderFaults", testCalculator_NothingIsLostOrCountedTwiceUnderFaults)
	t.Run("Fetch_SkipsCompactionGaps", testFetch_SkipsCompactionGaps)
	t.Run("Fetch_RejectsOffsetBelowLogStart", testFetch_RejectsOffsetBelowLogStart)
	t.Run("Up_RejectsSettingsThatWouldSplitCluster", testUp_RejectsSettingsThatWouldSplitCluster)
	t.Run("Commands_DoNotHangOnPausedMachine", testCommands_DoNotHangOnPausedMachine)
	t.Run("RollingRestart_StopsAtFailedBrokerAndResumes", testRollingRestart_StopsAtFailedBrokerAndResumes)
	t.Run("Dashboard_UpdatesLiveAndReportsOutages", testDashboard_UpdatesLiveAndReportsOutages)
	t.Run("Preview_MatchesUp", testPreview_MatchesUp)
	t.Run("Runs_ListsOutcomesIncludingKilledRun", testRuns_ListsOutcomesIncludingKilledRun)
	t.Run("Producer_ExactlyOnceAcrossBrokerKillsAndLeaderChanges", testProducer_ExactlyOnceAcrossBrokerKillsAndLeaderChanges)
	t.Run("Producer_ResumesKilledRunExactlyOnce", testProducer_ResumesKilledRunExactlyOnce)
	t.Run("Producer_DeterministicForSeed", testProducer_DeterministicForSeed)
	t.Run("PulumiCLI_SharesStackWithOps", testPulumiCLI_SharesStackWithOps)
	t.Run("RollingReboot_RebootsOnlyMachinesThatRequireIt", testRollingReboot_RebootsOnlyMachinesThatRequireIt)
	t.Run("SSH_CommandsStayBelowRateLimit", testSSH_CommandsStayBelowRateLimit)
	t.Run("SSH_CommandsWorkWithTwoSessions", testSSH_CommandsWorkWithTwoSessions)
	t.Run("Recover_RebuildsStackFileWithoutRestart", testRecover_RebuildsStackFileWithoutRestart)
	t.Run("ConfigChange_RollingRestartWithoutMessageLoss", testConfigChange_RollingRestartWithoutMessageLoss)
	t.Run("Scripts", testScripts)
	t.Run("Calculator_ResumedInstanceCannotPublishStalePages", testCalculator_ResumedInstanceCannotPublishStalePages)
	t.Run("Topic_CreateUpdateAndDelete", testTopic_CreateUpdateAndDelete)
	t.Run("Calculator_SendsBadRecordToDeadLetterTopic", testCalculator_SendsBadRecordToDeadLetterTopic)
	t.Run("ConsoleConsumer_ReportsOpenTransaction", testConsoleConsumer_ReportsOpenTransaction)
	t.Run("Verify_ReportsFaults", testVerify_ReportsFaults)
	t.Run("Verify_PassesOnHealthyCluster", testVerify_PassesOnHealthyCluster)
	t.Run("Verify_ExitWhenHealthyAndWatch", testVerify_ExitWhenHealthyAndWatch)

	// The shared cluster is gone after the next scenario.
	t.Run("Down_LeavesNothingBehind", testDown_LeavesNothingBehind)
	t.Run("PulumiCLI_StackLifecycle", testPulumiCLI_StackLifecycle)
	t.Run("Up_RestoresDirectoryMode", testUp_RestoresDirectoryMode)
}

// TestAdopt uses bare machines on which Kafka was installed manually.
func TestAdopt(t *testing.T) {
	t.Run("Adopt_TypicalManualInstallations", testAdopt_TypicalManualInstallations)
	t.Run("Adopt_PreservesDataAndIDs", testAdopt_PreservesDataAndIDs)
}

// TestPackage uses a workstation that has only weir's package, and three bare machines.
func TestPackage(t *testing.T) {
	t.Run("Package_WorksWithoutCheckout", testPackage_WorksWithoutCheckout)
	t.Run("GettingStarted_RoundTrip", testGettingStarted_RoundTrip)
	t.Run("Offline_BehindJumpHost", testOffline_BehindJumpHost)
}

// TestSecured uses a KRaft cluster that requires authentication.
func TestSecured(t *testing.T) {
	t.Run("SecuredCluster_EnforcesAccessControl", testSecuredCluster_EnforcesAccessControl)
}

// TestMachines uses bare machines that belong to no cluster. The scenarios share them and must undo their changes.
func TestMachines(t *testing.T) {
	t.Run("Machine_RecoversWhenBootIsCutOff", testMachine_RecoversWhenBootIsCutOff)
	t.Run("Adopt_DisablesCrashLoopingUnit", testAdopt_DisablesCrashLoopingUnit)
	t.Run("Adopt_ReplacesManuallyStartedServer", testAdopt_ReplacesManuallyStartedServer)
	t.Run("Adopt_LeavesDependentUnitsRunning", testAdopt_LeavesDependentUnitsRunning)
	t.Run("Removal_LeavesAdoptedDataWithOriginalOwner", testRemoval_LeavesAdoptedDataWithOriginalOwner)
	t.Run("Apply_FullDiskFailsWithoutPartialChanges", testApply_FullDiskFailsWithoutPartialChanges)
	t.Run("Ensemble_GrowsFromOneToThreeWithoutDataLoss", testEnsemble_GrowsFromOneToThreeWithoutDataLoss)
	t.Run("Apply_RecoversWhenCutOffAfterAnyStep", testApply_RecoversWhenCutOffAfterAnyStep)
	t.Run("Apply_RecoversWhenScriptDiesWithinStep", testApply_RecoversWhenScriptDiesWithinStep)
	t.Run("Lock_ReportsHolderAndIsReleasedOnDisconnect", testLock_ReportsHolderAndIsReleasedOnDisconnect)
	t.Run("Apply_WaitsForOrphanedStep", testApply_WaitsForOrphanedStep)
	t.Run("Apply_RejectsCorruptedFile", testApply_RejectsCorruptedFile)
	t.Run("Release_UnpackVerifyAndRepair", testRelease_UnpackVerifyAndRepair)
	t.Run("Apply_PreservesSpecialCharacters", testApply_PreservesSpecialCharacters)
	t.Run("Apply_RestartsOnlyServicesWatchingChangedFile", testApply_RestartsOnlyServicesWatchingChangedFile)
	t.Run("Apply_EnablesBootUnitWithoutDaemonReload", testApply_EnablesBootUnitWithoutDaemonReload)
	t.Run("Apply_RemovesFailedUnitCompletely", testApply_RemovesFailedUnitCompletely)
	t.Run("Apply_CompletesPendingRestart", testApply_CompletesPendingRestart)
	t.Run("Drift_DetectsAndRepairsManualChanges", testDrift_DetectsAndRepairsManualChanges)
	t.Run("Drift_IgnoresGlobalDropIns", testDrift_IgnoresGlobalDropIns)
	t.Run("Apply_RemovesUndeclaredResourcesButKeepsData", testApply_RemovesUndeclaredResourcesButKeepsData)
	t.Run("Removal_KeepsDataByDefault", testRemoval_KeepsDataByDefault)
	t.Run("Provision_RejectsMachineOfAnotherCluster", testProvision_RejectsMachineOfAnotherCluster)
	t.Run("Install_OfflineWithNetworkRefused", testInstall_OfflineWithNetworkRefused)
	t.Run("Preflight_ReportsMachineAndCheck", testPreflight_ReportsMachineAndCheck)
	t.Run("Preflight_DoesNotModifyMachines", testPreflight_DoesNotModifyMachines)
	t.Run("Preflight_WorksWithoutProjectOrContainers", testPreflight_WorksWithoutProjectOrContainers)
	t.Run("CloudVM_BehindNAT", testCloudVM_BehindNAT)
	t.Run("Preflight_UsesSudoPasswordSecret", testPreflight_UsesSudoPasswordSecret)
	t.Run("Service_ReceivesSpecialCharactersUnchanged", testService_ReceivesSpecialCharactersUnchanged)
	t.Run("Observe_RejectsUnsafePaths", testObserve_RejectsUnsafePaths)
	t.Run("SSH_MachineIsReachedByEveryMethod", testSSH_MachineIsReachedByEveryMethod)
	t.Run("RenameMachine_KeepsFiles", testRenameMachine_KeepsFiles)
	t.Run("Up_PreservesSymlinkedDirectories", testUp_PreservesSymlinkedDirectories)
	t.Run("Upload_ResumesWhenCutOff", testUpload_ResumesWhenCutOff)
	t.Run("Upload_SkippedWhenArchiveIsCached", testUpload_SkippedWhenArchiveIsCached)
	t.Run("Secrets_NotLeakedToOutputOrFiles", testSecrets_NotLeakedToOutputOrFiles)
	t.Run("Up_RejectsMachineOfAnotherCluster", testUp_RejectsMachineOfAnotherCluster)
	t.Run("Release_InstalledFromAnArchiveOnlyIfValid", testRelease_InstalledFromAnArchiveOnlyIfValid)

	// These two run concurrently, after all others.
	t.Run("Ownership_ProtectsOtherProjectsStack", testOwnership_ProtectsOtherProjectsStack)
	t.Run("Up_RejectsMachinesThatAreNotFit", testUp_RejectsMachinesThatAreNotFit)
}

// TestKRaft uses a KRaft cluster in combined mode. Each scenario creates it, because the first one leaves it with
// settings and log directories that would change the outcome of the second.
func TestKRaft(t *testing.T) {
	t.Run("KRaft_Lifecycle", testKRaft_Lifecycle)
	t.Run("PowerFailure_NothingIsLostSilently", testPowerFailure_NothingIsLostSilently)
}

// TestProcedures interrupts each multi-step procedure once, under load. Each scenario leaves the KRaft cluster as the next one
// needs it; see [sharedProcedureCluster].
func TestProcedures(t *testing.T) {
	t.Cleanup(func() { removeSharedProcedureCluster(t) })
	t.Run("Upgrade_ResumesAfterKill", testUpgrade_ResumesAfterKill)
	t.Run("SecuritySwitch_ResumesAfterKill", testSecuritySwitch_ResumesAfterKill)
	t.Run("CARotation_ResumesAfterKill", testCARotation_ResumesAfterKill)
	t.Run("QuorumRecovery_ResumesAfterKill", testQuorumRecovery_ResumesAfterKill)
	t.Run("Roles_MoveToDedicatedControllersResumesAfterKill", testRoles_MoveToDedicatedControllersResumesAfterKill)
}

// TestComponent uses a Pulumi program that creates its own machines and a Cluster resource.
func TestComponent(t *testing.T) {
	t.Run("Component_GoExampleSurvivesReplacedMachine", testComponent_GoExampleSurvivesReplacedMachine)
	t.Run("Program_KeepsDeclaredObjects", testProgram_KeepsDeclaredObjects)
	t.Run("Program_DeletesOnlyItsOwnTopics", testProgram_DeletesOnlyItsOwnTopics)
	t.Run("Program_PreviewNamesLosses", testProgram_PreviewNamesLosses)
	t.Run("Program_HintsWorkAfterFaults", testProgram_HintsWorkAfterFaults)
	t.Run("Program_ConfirmsIrreversibleSteps", testProgram_ConfirmsIrreversibleSteps)
}

// TestLanguages runs the example programs with the built package and SDKs.
func TestLanguages(t *testing.T) {
	t.Run("Examples_PlatformAndApplication", testExamples_PlatformAndApplication)
	t.Run("Examples_CloudWithMocks", testExamples_CloudWithMocks)
	t.Run("Examples_Article", testExamples_Article)
}

// TestMonitoring uses a KRaft cluster with Prometheus.
func TestMonitoring(t *testing.T) {
	t.Run("Monitoring_AlertsFireAndResolve", testMonitoring_AlertsFireAndResolve)
}

// TestBackup uses a secured cluster with one broker.
func TestBackup(t *testing.T) {
	t.Run("Backup_RestoresDeletedTopicAndGroup", testBackup_RestoresDeletedTopicAndGroup)
}

// TestConnect uses small clusters with Connect workers on bare machines, and two PostgreSQL servers.
func TestConnect(t *testing.T) {
	t.Run("Connect_CopiesTableBetweenDatabases", testConnect_CopiesTableBetweenDatabases)
	t.Run("Mirror_GroupCutsOver", testMirror_GroupCutsOver)
}

// TestHDFS uses a stack that contains only HDFS.
func TestHDFS(t *testing.T) {
	t.Run("HDFS_PreservesData", testHDFS_PreservesData)
}

// TestTestcluster uses the temporary clusters of package testcluster and `ops test`.
func TestTestcluster(t *testing.T) {
	t.Run("Testcluster_KillAndHealBroker", testTestcluster_KillAndHealBroker)
	t.Run("OpsTest_RemovesClusterAfterKill", testOpsTest_RemovesClusterAfterKill)
	t.Run("OpsTest_RunsInParallel", testOpsTest_RunsInParallel)
	t.Run("OpsTest_RunsInCIJobs", testOpsTest_RunsInCIJobs)
	t.Run("OpsTest_ServesContainers", testOpsTest_ServesContainers)
	t.Run("OpsTest_RunsComposeTwice", testOpsTest_RunsComposeTwice)
	t.Run("OpsTest_FeedsConsumer", testOpsTest_FeedsConsumer)
	t.Run("OpsTest_FillsCache", testOpsTest_FillsCache)
	t.Run("OpsTest_SharesEngine", testOpsTest_SharesEngine)
	t.Run("Testcluster_EndsWithProcess", testTestcluster_EndsWithProcess)
	t.Run("Reuse_SharesResetsAndReplaces", testReuse_SharesResetsAndReplaces)
	t.Run("Reuse_ReplacesChangedMachines", testReuse_ReplacesChangedMachines)
	t.Run("Reuse_NeedsRoute", testReuse_NeedsRoute)
	t.Run("NoRoute_ExamplesNeedTheirACL", testNoRoute_ExamplesNeedTheirACL)
	t.Run("NoRoute_StackSurvivesRestarts", testNoRoute_StackSurvivesRestarts)
}

// TestSpark uses a cluster with Kafka, HDFS and Spark.
func TestSpark(t *testing.T) {
	t.Run("Spark_CountsEveryMessageOnce", testSpark_CountsEveryMessageOnce)
}

// step runs one step of a chained scenario as a subtest. It ends the scenario if the step does not run to its end,
// because the later steps depend on it. Anything that outlives the step must be created with the scenario's t.
func step(t *testing.T, name string, run func(*testing.T)) {
	t.Helper()
	completed := false
	t.Run(name, func(t *testing.T) {
		run(t)
		completed = true
	})
	if !completed {
		t.Fatalf("step %q did not complete, so the remaining steps cannot run", name)
	}
}
