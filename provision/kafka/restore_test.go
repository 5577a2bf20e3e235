package kafka

import (
	"maps"
	"testing"
)

func TestKeepingRestore_ChangesOnlyOtherSettings(t *testing.T) {
	declared := Topic{Name: "orders", Config: map[string]string{"retention.ms": "1000", MinISRKey: "2"}}
	actual := Topic{Name: "orders", Config: maps.Clone(RestoreSettings)}
	if got := Compare(declared.KeepingRestore(actual), actual).String(); got != "set min.insync.replicas=2" {
		t.Errorf("during a restore: got %q", got)
	}
	if got := Drift(declared, actual); len(got) != 1 {
		t.Errorf("got the drift %v, want only %s", got, MinISRKey)
	}
	delete(actual.Config, RestoreMarker)
	if got := Compare(declared.KeepingRestore(actual), actual); got.Set["retention.ms"] != "1000" || len(got.Unset) != 7 {
		t.Errorf("after the restore was abandoned: got %v", got)
	}
}
