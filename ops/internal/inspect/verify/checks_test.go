package verify

import (
	"context"
	"slices"
	"strings"
	"testing"

	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
)

func TestSkippedInStatus(t *testing.T) {
	secured := func(open bool) inventory.Cluster {
		c := article()
		c.Kafka.TLS = &inventory.TLS{PasswordsPort: 9095, Open: open}
		return c
	}
	for name, c := range map[string]struct {
		cluster inventory.Cluster
		watch   bool
		want    string
	}{
		"unauthenticated": {article(), false, "access keystores console probe replicas groups"},
		"secured":         {secured(false), false, "access keystores console probe replicas groups"},
		"being secured":   {secured(true), false, "keystores console probe replicas groups"},
		"watch":           {article(), true, "listeners access keystores console probe replicas groups cleaner"},
	} {
		if got := strings.Join(skippedInStatus(c.cluster, c.watch), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCheck_RunsInStatusOnlyIfItsRowSaysSo(t *testing.T) {
	if unset := (check{}).inStatus; unset.allows(article(), false) {
		t.Error("got a check that runs in ops status by default, want it skipped")
	}
}

func TestChecks_ResultsHaveThePropertiesOfTheirRows(t *testing.T) {
	var persistent, symptoms []string
	for _, one := range checks() {
		one.run = func(_ context.Context, _ *checker, r *recorder) { r.fail(report.Finding{Found: "a fault"}) }
		result := one.do(t.Context(), &checker{cluster: article()})
		if found := (report.Report{Checks: []report.Result{result}}); !found.MayRecover() {
			persistent = append(persistent, one.name)
		}
		if result.Symptom {
			symptoms = append(symptoms, one.name)
		}
	}
	if want := []string{"disk", "clock", "limits"}; !slices.Equal(persistent, want) {
		t.Errorf("got the persistent checks %q, want %q", persistent, want)
	}
	if want := []string{"brokers", "partitions"}; !slices.Equal(symptoms, want) {
		t.Errorf("got the symptoms %q, want %q", symptoms, want)
	}
}
