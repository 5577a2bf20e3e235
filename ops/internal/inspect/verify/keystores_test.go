package verify

import "testing"

func TestKeyStoresSummary_CountsOnlyValidatedMachines(t *testing.T) {
	for validated, want := range map[int]string{
		0: "key stores and trust stores validated on 0 of 6 machines",
		1: "key stores and trust stores validated on 1 of 6 machines",
		6: "no key store or trust store would prevent a restart",
	} {
		if got := keyStoresSummary(validated, 6); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
