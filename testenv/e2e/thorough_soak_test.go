//go:build soak

package e2e

import "testing"

// thorough makes tests interrupt a run at every point instead of a sample, and enables slow cases.
const thorough = true

// victims is the number of brokers that the producer fault test kills.
const victims = 2

// These tests repeat the suites' scenarios that cover more cases with the soak build tag, or that depend on random timing.

func TestThorough_Adopt_Soak(t *testing.T) {
	t.Run("Adopt_TypicalManualInstallations", testAdopt_TypicalManualInstallations)
	t.Run("Adopt_PreservesDataAndIDs", testAdopt_PreservesDataAndIDs)
	t.Run("Article_ClusterMatchesToTheLetter", testArticle_ClusterMatchesToTheLetter)
}

func TestThorough_Jobs_Soak(t *testing.T) {
	t.Run("Calculator_NothingIsLostOrCountedTwiceUnderFaults", testCalculator_NothingIsLostOrCountedTwiceUnderFaults)
	t.Run("Producer_ExactlyOnceAcrossBrokerKillsAndLeaderChanges", testProducer_ExactlyOnceAcrossBrokerKillsAndLeaderChanges)
}

func TestThorough_Machines_Soak(t *testing.T) {
	t.Run("Apply_RecoversWhenCutOffAfterAnyStep", testApply_RecoversWhenCutOffAfterAnyStep)
	t.Run("Apply_RecoversWhenScriptDiesWithinStep", testApply_RecoversWhenScriptDiesWithinStep)
	t.Run("Machine_RecoversWhenBootIsCutOff", testMachine_RecoversWhenBootIsCutOff)
	t.Run("Upload_ResumesWhenCutOff", testUpload_ResumesWhenCutOff)
	t.Run("Release_InstalledFromAnArchiveOnlyIfValid", testRelease_InstalledFromAnArchiveOnlyIfValid)
	t.Run("Up_RejectsMachinesThatAreNotFit", testUp_RejectsMachinesThatAreNotFit)
}

func TestThorough_Secured_Soak(t *testing.T) {
	t.Run("SecuredCluster_EnforcesAccessControl", testSecuredCluster_EnforcesAccessControl)
}

func TestThorough_KRaft_Soak(t *testing.T) {
	t.Run("KRaft_Lifecycle", testKRaft_Lifecycle)
}
