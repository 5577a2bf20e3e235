package review

import (
	"testing"

	"weir/infra/stack/config"
)

func TestWithoutUnsetSecrets_HidesNamesButNotChanges(t *testing.T) {
	revision := func(name string) Revision {
		section := config.Connect{Connectors: []config.Connector{{Name: "c", Secrets: map[string]string{"password": name}}}}
		return Revision{config.Config{Connect: &section}, []byte("config: {weir:connect.db: {secure: x}}")}
	}
	for old, want := range map[string]string{"db": "db -> [unset secret 1]", "hunter1": "[unset secret 1] -> [unset secret 2]"} {
		after := revision("hunter2")
		was, now := withoutUnsetSecrets(revision(old), after)
		if got := compareKeys(was, now, machineChanges{}); len(got) != 1 || got[0].From+" -> "+got[0].To != want || !got[0].NeedsReview() {
			t.Errorf("got %+v, want %s", got, want)
		}
		if after.Config.Connect.Connectors[0].Secrets["password"] != "hunter2" {
			t.Error("the caller's config was modified")
		}
	}
}
