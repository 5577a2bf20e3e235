//go:build soak

package e2e

import "testing"

// TestLongScripts_Soak runs the scripts that wait long, or show again in another way what
// a shorter one shows.
func TestLongScripts_Soak(t *testing.T) { scripts(t, "testdata/script/long") }
