package popularity

import (
	"strings"
	"testing"
)

func TestSettings_StateHidesPassword(t *testing.T) {
	for _, store := range []string{
		"postgres://app:hunter2@db/pages",
		"postgres://db/pages?user=app&password=hunter2",
		"host=db password=hunter2",
	} {
		if got := (&Settings{Store: store}).stateLocation(); strings.Contains(got, "hunter2") {
			t.Errorf("state of %q is %q, which shows the password", store, got)
		}
	}
}
