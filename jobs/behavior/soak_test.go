//go:build soak

package behavior

import "testing"

func TestAppendPlain_MatchesStrconvForAllFloats_Soak(t *testing.T) {
	checkPlain(t, plainRange[0], plainRange[1], 1)
}
