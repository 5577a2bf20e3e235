//go:build soak

package e2e

import "testing"

func TestApply_RecoversWhenCutOffAfterOtherSteps_Soak(t *testing.T) {
	cutOffAfterSteps(t, func(done int) bool { return !isSampledStep(done) })
}

func TestApply_RecoversWhenScriptDiesAtOtherLines_Soak(t *testing.T) {
	dieWithinSteps(t, func(g transition, line string) bool { return !isSampledLine(g, line) })
}
