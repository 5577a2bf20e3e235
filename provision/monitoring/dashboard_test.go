package monitoring

import (
	"strings"
	"testing"
)

func TestDashboardID_ValidAndUnique(t *testing.T) {
	if got := dashboardID("prod"); got != "weir-prod" {
		t.Errorf("the id of prod's dashboard is %q", got)
	}
	ids := map[string]string{}
	for _, name := range []string{"prod", "prod.eu", "prod.us", strings.Repeat("a", 100), strings.Repeat("a", 99)} {
		id := dashboardID(name)
		if !idForm.MatchString(id) || ids[id] != "" {
			t.Errorf("cluster %q gets id %q, which Grafana refuses or %q has", name, id, ids[id])
		}
		ids[id] = name
	}
}
