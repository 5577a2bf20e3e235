//go:build soak

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
)

// No row is missing after a rolling restart or an outage of either database. The other steps cover
// the rest of a connector's life. The suite connect covers a killed worker.
func TestConnect_Acceptance_Soak(t *testing.T) {
	p := newPipeline(t, "monitoring: {interval: 5s, alerts: {ConnectTaskFailed: 10s, ConnectSourceDisconnected: 10s}}\n", 1, 2)
	step(t, "deploy", p.deploy)
	t.Run("rolling restart", func(t *testing.T) {
		before := strings.Fields(p.pids(t, "weir-connect.service"))
		p.underLoad(t, func() { p.mustOps(t, 0, "roll", "--connect", "--yes") })
		wantNone(t, "\n"+p.pids(t, "weir-connect.service"), "\n"+before[0]+"\n", "\n"+before[1]+"\n")
	})
	t.Run("outage of both databases", p.survivesOutage)
	t.Run("disconnected source", p.reportsDisconnectedSource)
	t.Run("stalled sink", p.reportsStalledSink)
	t.Run("commands", p.obeysCommands)
	t.Run("drift", p.repairsDrift)
	t.Run("changed secret", p.rotatesSecret)
	t.Run("new plugin version and worker", p.upgradesPlugin)
	t.Run("secrets", p.wantNoSecrets)
	t.Run("redacted failure", p.redactsFailure)
	t.Run("recover", p.recoversStackFile)
	t.Run("removal", p.removesConnectors)
}

// survivesOutage restarts no task itself, so only the timer can.
func (p *pipeline) survivesOutage(t *testing.T) {
	p.underLoad(t, func() {
		p.sink.Crash()
		p.alerts(t, 4*time.Minute, "ConnectTaskFailed")
		eventually(t, "the list to report the failed connector", func() bool { // the timer keeps restarting it
			r, err := p.ops(t.Context(), "connector", "list", "--stack", p.stack)
			return err == nil && r.code == 10 && strings.Contains(r.stdout, "copy")
		})
		p.source.Crash()
		for _, db := range []shopDatabase{p.sink, p.source} {
			if err := db.Resume(); err != nil {
				t.Fatal(err)
			}
		}
	})
	const log = "journalctl -o cat -u weir-connect-supervisor"
	wantAll(t, on(t, p.machines[0], log)+on(t, p.machines[1], log), "restarted /connectors/copy/tasks/0")
}

// reportsStalledSink blocks the sink's writes, during which its task is RUNNING.
func (p *pipeline) reportsStalledSink(t *testing.T) {
	conn, err := pgx.Connect(t.Context(), p.sink.url)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(cleanupContext(t))
	if _, err := conn.Exec(t.Context(), "begin; lock table public.orders"); err != nil {
		t.Fatal(err)
	}
	p.source.mustExec(t, "insert into public.orders (item) values ('blocked')")
	eventuallyWithin(t, 2*time.Minute, "a finding about the sink's offsets", func() bool {
		r, err := p.ops(t.Context(), "verify", "--only", "connect", "--stack", p.stack)
		return err == nil && strings.Contains(r.stdout, "connector copy is RUNNING but commits no offsets")
	})
}

func (p *pipeline) obeysCommands(t *testing.T) {
	p.mustOps(t, 0, "connector", "pause", "copy")
	wantAll(t, p.mustOps(t, 0, "status").stdout, "1 of 2 connectors running", "PAUSED")
	p.sink.mustExec(t, "delete from public.orders")
	p.mustOps(t, 0, "connector", "reset", "copy", "--yes")
	if state := p.connector(t, "copy").State; state != "PAUSED" {
		t.Errorf("after a reset: got state %s, want PAUSED", state)
	}
	p.mustOps(t, 0, "connector", "resume", "copy")
	p.wantCopied(t)
	p.mustOps(t, 0, "connector", "restart", "orders")
	wantAll(t, p.mustOps(t, 1, "connector", "delete", "orders", "--yes").stderr, "connector orders is declared")
	wantAll(t, p.mustOps(t, 1, "connector", "pause", "order").stderr, "did you mean orders?")
	wantAll(t, p.mustOps(t, 0, "logs", "--service", "connect").stdout, "org.apache.kafka")
	t.Log(p.mustOps(t, 0, "connector", "describe", "copy").stdout)
}

// change sends a request to the first worker, like an operator with root access.
func (p *pipeline) change(t *testing.T, method, path, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "https://"+p.machines[0].Address+":8083"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Transport{TLSClientConfig: p.asWorker(t), DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("%s %s: got %s, want a 2xx status", method, path, response.Status)
	}
}

func (p *pipeline) repairsDrift(t *testing.T) {
	p.change(t, http.MethodPatch, "/connectors/copy/config", `{"batch.size": "7"}`)
	manual := strings.NewReplacer(`"name":"copy"`, `"name":"manual"`, "shop.public.orders", "weir-connect-unused").Replace(p.get(t, "/connectors/copy/config"))
	p.change(t, http.MethodPut, "/connectors/manual/config", manual)
	on(t, p.machines[1], "rm /etc/weir/connectors/orders.*")
	wantAll(t, p.mustOps(t, 10, "drift").stdout, "connector copy: differs in batch.size", "connector manual: exists; expected no such connector", "/etc/weir/connectors/orders.")
	p.up(t, 0, p.sections)
	wantAll(t, p.mustOps(t, 10, "drift").stdout, "connector manual: exists", "1 difference")
	p.mustOps(t, 0, "connector", "delete", "manual", "--yes")
}

// rotatesSecret shows that a wrong secret never reaches the running connector, and that a correct one does.
func (p *pipeline) rotatesSecret(t *testing.T) {
	const next, files = "Nxt-02aa-marker", "sha256sum /etc/weir/connectors/*"
	before := on(t, p.machines[0], files)
	p.setSecret(t, "connect.source", next)
	wantAll(t, p.up(t, 1, p.sections), "connector orders is invalid: database.")
	if after := on(t, p.machines[0], files); after != before {
		t.Errorf("got changed files after an invalid secret, want none:\n%s", difference(before, after))
	}
	p.source.mustExec(t, "alter role shop password '"+next+"'")
	p.underLoad(t, func() {
		wantAll(t, p.up(t, 0, p.sections), "database.password")
		p.source.mustExec(t, "select pg_terminate_backend(pid)::text from pg_stat_activity where usename = 'shop'")
	})
	wantNone(t, on(t, p.machines[0], "cat /etc/weir/connectors/*"), "Src-7f3a")
}

// upgradesPlugin also adds a worker, which needs the secrets before it gets a task, and restores the default JVM
// options to measure a worker's memory.
func (p *pipeline) upgradesPlugin(t *testing.T) {
	const other = "3.7.0.Final"
	broker := on(t, p.machines[0], "systemctl show --property=MainPID weir-kafka.service")
	p.machines = append(p.machines, bareMachine(t, 3)) // outlives this step
	p.sections = strings.NewReplacer(debezium, other, "  heap: 384m\n  jvmOptions: \""+quickJVM+"\"\n", "").Replace(p.sections)
	p.underLoad(t, func() { p.up(t, 0, p.sections) })
	wantAll(t, p.get(t, "/connector-plugins"), other)
	wantAll(t, on(t, p.machines[0], "systemctl show --property=MainPID weir-kafka.service"), broker)
	smallest := 1 << 30
	for _, m := range p.machines {
		wantNone(t, on(t, m, "journalctl -o cat -u weir-connect --since -3min | grep -a 'Could not read properties' || true"), "Could not")
		kb, _ := strconv.Atoi(strings.TrimSpace(on(t, m, "ps -o rss= -p $(systemctl show --property=MainPID --value weir-connect.service)")))
		t.Logf("the worker on %s uses %d MB", m.Name, kb>>10)
		smallest = min(smallest, kb>>10)
	}
	if smallest == 0 || smallest >= 400 { // with three workers and two tasks, one is idle
		t.Errorf("idle worker: got %d MB, want less than 400", smallest)
	}
}

func (p *pipeline) recoversStackFile(t *testing.T) {
	lost := sshStack{newProject(t, "anew")}
	lost.mustOps(t, 0, slices.Concat([]string{"stack", "recover", lost.stack}, authorizeNewKey(t, p.machines))...)
	text, err := os.ReadFile(filepath.Join(lost.dir, "Pulumi.anew.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("recovered:\n%s", text)
	wantAll(t, string(text), "debezium-connector-jdbc:3.2.0.Final", "io.debezium.connector.jdbc.JdbcSinkConnector", "topic.prefix: shop", "database.password: source", "weir:connect.source", "weir:connect.sink")
	wantNone(t, string(text), "-marker", "job-connect", "weir-connect-configs")
}

// removesConnectors removes a connector together with its plugin, and then the whole section.
func (p *pipeline) removesConnectors(t *testing.T) {
	lines := strings.SplitAfter(p.sections, "\n")
	first := slices.Index(lines, "    - name: orders\n")
	lines = slices.DeleteFunc(slices.Delete(lines, first, first+4), func(line string) bool { return strings.Contains(line, "{name: postgres") })
	wantAll(t, p.up(t, 0, strings.Join(lines, "")), "pg_drop_replication_slot('debezium')", "1 of 1 connector running")
	wantNone(t, p.mustOps(t, 0, "acl", "list").stdout, "__debezium-heartbeat")
	without, _, _ := strings.Cut(p.sections, "connect:\n")
	p.up(t, 0, without)
	for _, m := range p.machines {
		if left := on(t, m, "ls -d /etc/weir/connect* /etc/systemd/system/weir-connect* 2>/dev/null || true; pgrep -af 'Connect[D]istributed' || true"); left != "" {
			t.Errorf("%s: got files or processes of Connect, want none:\n%s", m.Name, left)
		}
	}
}
