//go:build soak

package popularity

import "testing"

func TestCrash_MillionPages_Soak(t *testing.T) { killMillion(t, 100) }
