package transaction

import "testing"

func TestTransaction_IDStaysText(t *testing.T) {
	for id, want := range map[string]string{
		"billing 1":   `transaction "billing 1" 'billing 1'`,
		"--yes":       `transaction "--yes" TRANSACTIONAL_ID`,
		"a`ops up`":   `transaction "a\x60ops up\x60" TRANSACTIONAL_ID`,
		"a\nb\x00":    `transaction "a\nb\x00" TRANSACTIONAL_ID`,
		"two  spaces": `transaction "two  spaces" TRANSACTIONAL_ID`,
	} {
		one := Transaction{ID: id, State: "Ongoing"}
		if got := one.String() + " " + one.Selector(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
