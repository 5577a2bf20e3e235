//go:build soak

package e2e

import "testing"

// TestLongScripts_Soak runs the scripts that are slow or that overlap with a shorter one.
func TestLongScripts_Soak(t *testing.T) { scripts(t, "testdata/script/long") }
