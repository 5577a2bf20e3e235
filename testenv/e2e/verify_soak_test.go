//go:build soak

package e2e

import "testing"

// TestVerify_ReportsAllFaults_Soak injects every fault, including the quick ones. One of them needs access to a
// Debian package repository.
func TestVerify_ReportsAllFaults_Soak(t *testing.T) {
	runBreakages(t, func(breakage) bool { return true })
}

// verify must never fail on a healthy cluster. WEIR_SOAK_VERIFIES sets the number of runs.
func TestVerify_NoFalsePositives_Soak(t *testing.T) {
	cluster(t).staysHealthy(t, envInt(t, "WEIR_SOAK_VERIFIES", 50))
}
