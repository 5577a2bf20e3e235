//go:build soak

package e2e

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"weir/provision/monitoring"
	"weir/provision/remote/address"
	"weir/testenv"
)

// notificationTimeout allows for the minute after which Prometheus resends an alert, and for a busy host.
const notificationTimeout = 3 * time.Minute

// alertReceiver is an Alertmanager on a machine, with a webhook that records its notifications.
type alertReceiver struct {
	testenv.Machine
	mu sync.Mutex
	// received holds each distinct set of labels that was notified as firing, keyed by its text.
	received map[string]map[string]string
}

func newAlertReceiver(t *testing.T, m testenv.Machine) *alertReceiver {
	t.Helper()
	r := &alertReceiver{Machine: m, received: map[string]map[string]string{}}
	listener, err := net.Listen("tcp", net.JoinHostPort(bareAddress(t, 1), "0")) // this host's address on the machines' network
	if err != nil {
		t.Fatal(err)
	}
	webhook := &httptest.Server{Listener: listener, Config: &http.Server{Handler: r}}
	webhook.Start()
	t.Cleanup(webhook.Close)

	download := exec.CommandContext(t.Context(), "sh", "-ec", "apt-get download prometheus-alertmanager && mv ./*.deb alertmanager.deb")
	download.Dir = t.TempDir()
	if out, err := download.CombinedOutput(); err != nil {
		t.Fatalf("download Alertmanager: %v\n%s", err, out)
	}
	writeText(t, filepath.Join(download.Dir, "alertmanager.yml"), fmt.Sprintf(
		"route: {receiver: test, group_by: [alertname], group_wait: 0s, group_interval: 2s, repeat_interval: 4s}\n"+
			"receivers: [{name: test, webhook_configs: [{url: %q, send_resolved: false}]}]\n", webhook.URL))
	workstation{m, dial(t, m)}.upload(t, "/srv/alertmanager", download.Dir, ".")
	on(t, m, "dpkg-deb --fsys-tarfile /srv/alertmanager/alertmanager.deb | tar -C / -x --keep-directory-symlink ./usr\n"+
		"systemd-run --unit alertmanager prometheus-alertmanager --config.file=/srv/alertmanager/alertmanager.yml --storage.path=/srv/alertmanager/data "+
		"--cluster.listen-address= --web.listen-address="+r.address())
	return r
}

// address avoids Alertmanager's default port, which Kafka's controllers also use.
func (r *alertReceiver) address() string { return address.WithPort(r.Address, 9193) }

func (r *alertReceiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	var notification struct {
		Alerts []struct{ Labels map[string]string }
	}
	if err := json.NewDecoder(req.Body).Decode(&notification); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range notification.Alerts {
		r.received[fmt.Sprint(a.Labels)] = a.Labels
	}
}

// forget discards the received notifications.
func (r *alertReceiver) forget() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.received)
}

// count returns the number of distinct notified alerts with a name and an instance. An empty instance matches any.
func (r *alertReceiver) count(name, instance string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, labels := range r.received {
		if labels["alertname"] == name && (instance == "" || labels["instance"] == instance) {
			n++
		}
	}
	return n
}

// await waits for a notification of each alert, and checks that none arrived with two sets of labels.
func (r *alertReceiver) await(t *testing.T, instance string, names ...string) {
	t.Helper()
	eventuallyWithin(t, notificationTimeout, fmt.Sprintf("notifications of %v", names), func() bool {
		return !slices.ContainsFunc(names, func(name string) bool { return r.count(name, instance) == 0 })
	})
	for _, name := range names {
		if n := r.count(name, instance); n != 1 {
			t.Errorf("got %d distinct %s alerts, want 1", n, name)
		}
	}
}

// awaitFiring waits until the given alerts fire on a machine's Prometheus server.
func awaitFiring(t *testing.T, m testenv.Machine, names ...string) {
	t.Helper()
	eventuallyWithin(t, notificationTimeout, fmt.Sprintf("alerts %v on %s", names, m.Name), func() bool {
		report, err := monitoring.FetchAlerts(t.Context(), &net.Dialer{}, address.WithPort(m.Address, monitoring.ServerPort))
		return err == nil && !slices.ContainsFunc(names, func(name string) bool {
			return !slices.ContainsFunc(report.Firing, func(f monitoring.Firing) bool { return f.Name == name })
		})
	})
}

// The stack that ops init writes notifies of each alert once, and continues to after its first machine is killed.
func TestAlerts_SurviveLossOfFirstMachine_Soak(t *testing.T) {
	a := newOutageCluster(t)
	receiver := newAlertReceiver(t, tempMachine(t, 44))
	first, third := outageStack+"-1", outageStack+"-3"
	a.written = rewritten(t, a.written, "watchdog: true}", fmt.Sprintf("watchdog: true, alertmanager: %q, interval: 5s, "+
		"alerts: {BrokerDown: 5s, PartitionsOffline: 5s, MachineDown: 10s, MonitoringDegraded: 30s, DiskFills: 1h}}", receiver.address()))
	declare := func(t *testing.T) { a.declare(t, "", "") }

	step(t, "watchdog is not a problem", func(t *testing.T) {
		declare(t)
		a.ops(t, 0, "up", "--yes", "--no-verify")
		receiver.await(t, "", "Watchdog")
		a.forStack(outageStack).alerts(t, notificationTimeout)
		wantNone(t, a.ops(t, 0, "status")+a.ops(t, 0, "verify", "--only", "machines"), "Watchdog", "unreachable")
	})

	step(t, "alerts of both servers are deduplicated", func(t *testing.T) {
		a.ops(t, 0, "topic", "create", "single", "--partitions", "3", "--replication-factor", "1", "--config", "min.insync.replicas=1", "--yes")
		on(t, a.machines[2], "systemctl stop weir-kafka.service")
		for _, m := range a.machines[:2] {
			awaitFiring(t, m, "BrokerDown", "PartitionsOffline")
		}
		receiver.forget() // each of the next notifications lists the alerts of both servers
		receiver.await(t, third, "BrokerDown")
		receiver.await(t, "", "PartitionsOffline", "Watchdog")
		if status := a.ops(t, 10, "status"); strings.Count(status, "\nPartitionsOffline ") != 1 {
			t.Errorf("got this status, want PartitionsOffline once:\n%s", status)
		}
		on(t, a.machines[2], "systemctl start weir-kafka.service")
		a.forStack(outageStack).alerts(t, notificationTimeout)
		a.ops(t, 0, "topic", "delete", "single", "--yes")
	})

	step(t, "first machine is lost", func(t *testing.T) {
		if err := a.machines[0].Kill(t.Context()); err != nil {
			t.Fatal(err)
		}
		killed := time.Now()
		// Alertmanager would repeat the lost server's alerts for minutes. After a restart, it has only the survivor's.
		on(t, receiver.Machine, "systemctl restart alertmanager")
		receiver.forget()
		receiver.await(t, first, "MachineDown", "BrokerDown", "MonitoringDegraded")
		receiver.await(t, "", "Watchdog")
		t.Logf("all notifications arrived within %s", time.Since(killed).Round(time.Second))
		status := a.ops(t, 10, "status")
		t.Log(status)
		wantAll(t, status, "\nMachineDown ", "(Prometheus on "+first+" is unreachable): http://"+a.machines[1].Address+":9090/")
		wantNone(t, status, "Watchdog", "most alerts cannot fire")
	})

	step(t, "up changes the survivor", func(t *testing.T) {
		a.written = rewritten(t, a.written, "MachineDown: 10s", "MachineDown: 15s")
		declare(t)
		wantAll(t, a.ops(t, 10, "up", "--yes", "--no-verify"), " on "+first+" are deferred")
		on(t, a.machines[1], "grep -q 'for: 15s' /etc/weir/monitoring/alerts.yml")
	})

	step(t, "replace the lost machine", func(t *testing.T) {
		writeText(t, a.knownHosts, a.known+receiver.Address+" "+receiver.HostKey+"\n")
		a.written = rewritten(t, a.written, "{name: "+first+", address: "+a.machines[0].Address, "{name: heir, replaces: "+first+", address: "+receiver.Address)
		a.written = rewritten(t, a.written, "machines: ["+first+",", "machines: [heir,")
		declare(t)
		a.ops(t, 0, "up", "--yes", "--no-verify")
		a.forStack(outageStack).alerts(t, notificationTimeout)
		wantAll(t, a.ops(t, 0, "status"), "0 firing: http://"+receiver.Address+":9090/")
	})

	step(t, "recover the stack file", func(t *testing.T) {
		p := newTestProject(t)
		p.mustOps(t, 0, append([]string{"stack", "recover", "anew"}, authorizeNewKey(t, []testenv.Machine{a.machines[1], a.machines[2], receiver.Machine})...)...)
		text, err := os.ReadFile(filepath.Join(p.dir, "Pulumi.anew.yaml"))
		if err != nil {
			t.Fatal(err)
		}
		if pair := regexp.MustCompile(`monitoring:\s+machines:\W+heir\W+` + outageStack + `-2\b`); !pair.Match(text) {
			t.Errorf("got this stack file, want both monitoring machines in order:\n%s", text)
		}
		wantAll(t, string(text), "watchdog: true", receiver.address())
		wantNone(t, string(text), "exporter")
	})
}
