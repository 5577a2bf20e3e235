package monitoring

import (
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/testenv/golden"
)

func spec() Spec {
	return Spec{
		Cluster: "prod", Home: "db-1", Alertmanager: "10.0.0.9:9093", Alerts: map[string]string{"LagGrows": Off, "BrokerDown": "30s"},
		Machines: []Machine{{Name: "db-1", Address: "10.0.0.1", Listen: "10.0.0.1", Disks: []string{"/home/fams/kafka-logs"}}, {Name: "db-2", Address: "10.0.0.2", Listen: "0.0.0.0"}},
		Targets:  []Target{{"kafka", "db-1", "10.0.0.1:9391"}, {"kafka", "db-2", "10.0.0.2:9391"}, {ExporterJob, "db-1", "10.0.0.1:9393"}},
	}
}

// pair returns a spec with two monitoring machines, which are not in the order of the machines.
func pair() Spec {
	s := spec()
	s.Home, s.SecondHome, s.Watchdog, s.Alertmanager = "db-2", "db-1", true, "10.0.0.8:9093,10.0.0.9:9093"
	s.Targets = append(s.Targets[:2], Target{ExporterJob, "db-2", "10.0.0.2:9393"}, Target{ExporterJob, "db-1", "10.0.0.1:9394"})
	s.Alerts["MachineDown"] = Off
	return s
}

func textsOf(state machine.State) map[string]string {
	texts := map[string]string{}
	for _, f := range state.Files {
		texts[f.Path] = f.Content
	}
	return texts
}

// Alertmanager deduplicates the alerts of the two servers only if their labels are equal.
func TestStates_PairHasIdenticalConfiguration(t *testing.T) {
	states := pair().States()
	for _, name := range []string{"prometheus.yml", "alerts.yml"} {
		first, second := textsOf(states["db-2"])[configDir+"/"+name], textsOf(states["db-1"])[configDir+"/"+name]
		if golden.Compare(t, "pair/"+name, first); first != second {
			t.Errorf("%s differs between the servers:\n%s\n%s", name, first, second)
		}
	}
}

func TestRead_RecoversPairFromEitherMachine(t *testing.T) {
	for _, external := range []bool{false, true} {
		want := pair()
		want.Elsewhere = external
		for name, state := range want.States() {
			got, home, err := Read(textsOf(state), want.Parts)
			if err != nil || !home || got.Home != want.Home || got.SecondHome != want.SecondHome || got.Elsewhere != external ||
				!got.Watchdog || !maps.Equal(got.Alerts, want.Alerts) || !external && got.Alertmanager != want.Alertmanager {
				t.Errorf("%s: got %+v, %t, %v; want %+v", name, got, home, err, want)
			}
		}
	}
}

func TestGeneratedFiles(t *testing.T) {
	elsewhere := spec()
	elsewhere.Elsewhere = true
	agents := Agents{Cluster: "prod", Release: machine.Release{Name: AgentName, Version: AgentVersion, Digest: strings.Repeat("ab", 32), Root: "/opt/weir/metrics"},
		Nodes: []Node{{Machine: "db-1", Listen: "fd00::1", Units: []string{kafka.ControllerUnit, kafka.Unit}}}}
	for name, states := range map[string]map[string]machine.State{"own": spec().States(), "elsewhere": elsewhere.States(), "agents": agents.States()} {
		for on, state := range states {
			if err := state.Validate(); err != nil {
				t.Errorf("%s: %v", on, err)
			}
			for _, f := range state.Files {
				parts := strings.Split(path.Dir(f.Path), "/")
				golden.Compare(t, path.Join(name, on, parts[len(parts)-1]+"-"+path.Base(f.Path)), f.Content)
			}
		}
	}
}

// A copy of the program elsewhere, such as in /usr/local/bin, must not stop its package from being installed.
func TestStates_PackagePathMatchesExecStart(t *testing.T) {
	state := spec().States()["db-1"]
	for i, p := range state.Packages {
		unit := state.Services[i].Unit
		file := state.Files[slices.IndexFunc(state.Files, func(f machine.File) bool { return path.Base(f.Path) == unit })]
		if want := "ExecStart=" + p.Provides + " "; !strings.HasPrefix(p.Provides, "/") || !strings.Contains(file.Content, want) {
			t.Errorf("%s: want %q in\n%s", unit, want, file.Content)
		}
	}
}

func TestValidate_ReportsProblemPaths(t *testing.T) {
	s := spec()
	if problems := Validate(s); len(problems) > 0 {
		t.Errorf("what is sound has problems: %v", problems)
	}
	s.Retention, s.Interval, s.Alertmanager = "15", 10*time.Minute, "10.0.0.9"
	s.Alerts = map[string]string{"BrokerDown": "soon", "Broker": "5m"}
	var got []string
	for _, p := range Validate(s) {
		got = append(got, p.Path)
	}
	if want := []string{"retention", "interval", "alertmanager", "alerts.Broker", "alerts.BrokerDown"}; !slices.Equal(got, want) {
		t.Errorf("got problems at %v, want %v", got, want)
	}
}

func TestFetchAlerts_SortsBySeverity(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.String() != "/api/v1/rules?type=alert" {
			t.Errorf("asked for %s", r.URL)
		}
		_, _ = w.Write([]byte(`{"status":"success","data":{"groups":[{"name":"weir","rules":[
			{"name":"LagGrows","alerts":[{"state":"firing","activeAt":"2026-01-02T03:04:05Z","labels":{"severity":"warning"},"annotations":{"summary":"behind","next":"ops group lag"}}]},
			{"name":"BrokerDown","alerts":[{"state":"pending","labels":{"severity":"critical"}},{"state":"firing","labels":{"severity":"critical"},"annotations":{"summary":"down"}}]},
			{"name":"NoController","alerts":[]}]}]}}`))
	}))
	defer server.Close()
	got, err := FetchAlerts(t.Context(), &net.Dialer{}, server.Listener.Addr().String())
	if err != nil || got.Alerts != 3 || len(got.Firing) != 2 {
		t.Fatalf("got %+v, %v", got, err)
	}
	if first, second := got.Firing[0], got.Firing[1]; first.Name != "BrokerDown" || second.Next != "ops group lag" || second.Since.Year() != 2026 {
		t.Errorf("got %+v", got.Firing)
	}
}

func TestUntilFull_ParsesQueryResult(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.FormValue("query"); got != untilFull {
			t.Errorf("asked for %s", got)
		}
		_, _ = w.Write([]byte(`{"status":"success","data":{"resultType":"vector","result":[
			{"metric":{"instance":"node1"},"value":[1767322800.1,"12.5"]},{"metric":{"instance":"node2"},"value":[1767322800.1,"365"]}]}}`))
	}))
	defer server.Close()
	got, err := UntilFull(t.Context(), &net.Dialer{}, server.Listener.Addr().String())
	if want := map[string]float64{"node1": 12.5, "node2": 365}; err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
}
