package e2e

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"weir/provision/connect/rest"
	"weir/provision/kafka/security/certificate"
)

const (
	sourcePassword = "Src-7f3a-marker\\ü ${x}"
	sinkPassword   = "Snk-91bc-marker"
	readerPassword = "Rdr-55de-marker"
	debezium       = "3.7.1.Final"
)

// pipelineSections declares Debezium's source and its JDBC sink. The sink's jackson would clash with the worker's.
const pipelineSections = `users:
  reader: {read: ["shop.*"]}
connect:
  heap: 384m
  jvmOptions: "` + quickJVM + `"
  plugins:
    - {name: postgres, maven: ["io.debezium:debezium-connector-postgres:VERSION"]}
    - {name: jdbc, maven: ["io.debezium:debezium-connector-jdbc:3.2.0.Final"], exclude: [jackson-core, jackson-databind, jackson-annotations]}
  connectors:
    - name: orders
      class: io.debezium.connector.postgresql.PostgresConnector
      config: {plugin.name: pgoutput, topic.prefix: shop, database.hostname: HOST, database.port: SOURCE_PORT, database.dbname: postgres, database.user: shop, table.include.list: public.orders}
      secrets: {database.password: source}
    - name: copy
      class: io.debezium.connector.jdbc.JdbcSinkConnector
      config: {topics: shop.public.orders, connection.url: "jdbc:postgresql://HOST:SINK_PORT/postgres", connection.username: shop, insert.mode: upsert, delete.enabled: true, primary.key.mode: record_key, schema.evolution: basic, collection.name.format: orders}
      secrets: {connection.password: sink}
`

// pipeline copies a table from one database to another through a secured cluster with two workers.
type pipeline struct {
	sshStack
	source, sink shopDatabase
	// sections is the stack file below its machines.
	sections string
}

// newPipeline creates the cluster without Connect, and the databases. more holds further sections.
func newPipeline(t *testing.T, more string, machines ...int) *pipeline {
	t.Helper()
	p := &pipeline{sshStack: newSSHStack(t, "pipeline", machines...)}
	p.source, p.sink = newShopDatabase(t, sourcePassword), newShopDatabase(t, sinkPassword)
	p.source.mustExec(t, "create table public.orders (id serial primary key, item text)")
	p.source.mustExec(t, "insert into public.orders (item) select md5(n::text) from generate_series(1, 1000) n")
	if err := os.CopyFS(filepath.Join(p.dir, "locks"), os.DirFS("testdata/connect/locks")); err != nil {
		t.Fatal(err)
	}
	broker := fmt.Sprintf(securedBroker, p.machines[0].Name) + more
	p.apply(t, 0, p.stackFile(t, broker))
	p.sections = broker + strings.NewReplacer(
		"VERSION", debezium, "HOST", p.source.Host, "SOURCE_PORT", strconv.Itoa(p.source.Port), "SINK_PORT", strconv.Itoa(p.sink.Port),
	).Replace(pipelineSections)
	return p
}

// wantCopied waits until both tables have the same rows.
func (p *pipeline) wantCopied(t *testing.T) {
	t.Helper()
	want, err := p.source.query(t.Context(), digestOfOrders)
	if err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	eventuallyWithin(t, 4*time.Minute, "the copy to have "+want, func() bool {
		got, _ := p.sink.query(t.Context(), digestOfOrders) // the sink creates the table
		return got == want || !pace(t.Context(), time.Second)
	})
	t.Logf("both tables have %s after %s", want, time.Since(began).Round(time.Second))
}

// pace spaces out polls that are expensive. It returns false if ctx is done.
func pace(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

// underLoad causes a fault while rows are being inserted, and then compares the tables.
func (p *pipeline) underLoad(t *testing.T, fault func()) {
	t.Helper()
	stop := p.source.insertOrders(t)
	defer stop()
	before, _ := p.sink.query(t.Context(), digestOfOrders)
	eventually(t, "new rows in the copy", func() bool { now, _ := p.sink.query(t.Context(), digestOfOrders); return now != before })
	fault()
	p.source.mustExec(t, "insert into public.orders (item) values ('after the fault')")
	stop()
	p.wantCopied(t)
}

// deploy adds Connect to the running cluster. The first attempt has one invalid connector, so neither is created.
func (p *pipeline) deploy(t *testing.T) {
	broker := p.mainPIDs(t, kafkaUnit)
	p.setSecret(t, "password.reader", readerPassword)
	p.setSecret(t, "connect.source", sourcePassword)
	wantAll(t, p.apply(t, 1, p.stackFile(t, p.sections)).all(), "secret sink is not set", "secret set")
	p.setSecret(t, "connect.sink", sinkPassword)

	wantAll(t, p.apply(t, 1, p.stackFile(t, strings.Replace(p.sections, "topic.prefix: shop, ", "", 1))).all(), "connector orders is invalid: topic.prefix: ")
	if files := on(t, p.machines[0], "ls /etc/weir/connectors"); files != "" {
		t.Errorf("got the files %s, want none for an invalid connector", files)
	}
	wantNone(t, p.mustOps(t, 0, "acl", "list").stdout, "connect-copy")
	wantAll(t, p.get(t, "/connectors"), "[]")

	wantAll(t, p.apply(t, 0, p.stackFile(t, p.sections)).all(), "2 of 2 connectors running")
	p.wantCopied(t)
	if now := p.mainPIDs(t, kafkaUnit); !slices.Equal(now, broker) {
		t.Errorf("after adding Connect: got broker PIDs %s, want %s", now, broker)
	}
}

// request sends a GET request to the first worker.
func (p *pipeline) request(t *testing.T, config *tls.Config, path string) (string, error) {
	client := http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}, Timeout: time.Minute}
	response, err := client.Get("https://" + p.machines[0].Address + ":8083" + path)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		t.Errorf("GET %s: got %s, want 200 OK: %s", path, response.Status, body)
	}
	return string(body), err
}

// asWorker returns the TLS settings of the first worker.
func (p *pipeline) asWorker(t *testing.T) *tls.Config {
	text := on(t, p.machines[0], "cat "+rest.IdentityFile)
	return clientTLSConfig(t, certificate.Pair{Certificate: text}, certificate.Pair{Certificate: text, Key: text})
}

func (p *pipeline) get(t *testing.T, path string) string {
	t.Helper()
	body, err := p.request(t, p.asWorker(t), path)
	if err != nil {
		t.Fatal(err)
	}
	return body
}

func (p *pipeline) rejectsOtherClients(t *testing.T) {
	anonymous, user := p.asWorker(t), userTLSConfig(t, p.ca(t), "job-connect", time.Now())
	anonymous.GetClientCertificate, user.RootCAs = nil, anonymous.RootCAs
	for name, config := range map[string]*tls.Config{"no certificate": anonymous, "a certificate of the cluster's CA": user} {
		if body, err := p.request(t, config, "/connectors"); err == nil {
			t.Errorf("client with %s: got %s, want an error", name, body)
		}
	}
}

func (p *pipeline) isUnchangedByUp(t *testing.T) {
	const starts = "journalctl -o cat -u weir-connect | grep -c 'Creating connector' || true"
	snapshot := func() string {
		return fmt.Sprintln(p.mainPIDs(t, "weir-connect.service")) + on(t, p.machines[0], starts) + on(t, p.machines[1], starts)
	}
	before := snapshot()
	wantAll(t, p.mustOps(t, 0, "drift").stdout, "no drift")
	wantAll(t, p.mustOps(t, 0, "up", "--yes").stdout, "2 of 2 connectors running", "is healthy")
	if after := snapshot(); after != before {
		t.Errorf("workers and connectors after an update without changes: got\n%s\nwant\n%s", after, before)
	}
}

// refusesMirrorOfItself also shows that a source with TLS and SCRAM can be reached.
func (p *pipeline) refusesMirrorOfItself(t *testing.T) {
	p.setSecret(t, "connect.reader", readerPassword)
	defer p.setFile(t, p.stackFile(t, p.sections))
	p.setFile(t, p.stackFile(t, p.sections+fmt.Sprintf("  mirrors:\n    - {name: self, topics: [\"shop.*\"], from: {bootstrap: \"%s:9096\", user: reader, password: reader, caCertificate: %q}}\n",
		p.machines[0].Address, p.ca(t).Certificate)))
	wantAll(t, p.mustOps(t, 1, "preview").all(), "mirror self: the source is this cluster, so the mirror would form a loop")
}

func (p *pipeline) survivesKilledWorker(t *testing.T) {
	p.underLoad(t, func() { on(t, p.machineOfTask(t, "orders"), "systemctl kill --signal=KILL weir-connect.service") })
	// The other worker may have finished the copy before the killed one is back.
	p.mustOps(t, 0, "verify", "--only", "connect", "--exit-when-healthy", "--timeout", recoveryTimeout)
}

// wantNoSecrets searches the topics, the logs, the REST responses, a support bundle and the project for the secrets.
func (p *pipeline) wantNoSecrets(t *testing.T) {
	const marker = "-marker"
	for _, path := range []string{"/connectors?expand=info&expand=status", "/connectors/orders/tasks", "/connectors/copy/tasks", "/connectors/orders/offsets"} {
		wantNone(t, p.get(t, path), marker)
	}
	// The workers' producers do not compress, so the search finds the reference to a secret.
	wantAll(t, on(t, p.machines[0], "grep -rlaF '.properties:database.password}' /var/lib/weir/kafka"), "weir-connect-configs")
	for _, m := range p.machines {
		wantAll(t, on(t, m, "grep -rlF -e "+marker+" /etc/weir/connectors"), "orders.", "copy.")
		wantNone(t, on(t, m, "journalctl -o cat | grep -aF -e "+marker+" || true; grep -rlaF -e "+marker+" /var/lib/weir /var/log/weir | sed 's/$/ has "+marker+"/'"), marker)
	}
	bundle := filepath.Join(t.TempDir(), "bundle.tar.gz")
	p.mustOps(t, 0, "support-bundle", "--file", bundle)
	content, err := exec.CommandContext(t.Context(), "tar", "-xzOf", bundle).Output()
	if text := string(content); err != nil || !strings.Contains(text, "group.id=weir-connect") || strings.Contains(text, marker) || strings.Contains(text, "PRIVATE KEY") {
		t.Errorf("the support bundle lacks the worker's settings or has a secret: %v", err)
	}
	err = filepath.WalkDir(p.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if strings.Contains(string(text), marker) {
			t.Errorf("got a secret in %s, want none", path)
		}
		return err
	})
	if err != nil {
		t.Error(err)
	}
}

// wantSupervisorMetrics waits until the timer has reported the tasks.
func (p *pipeline) wantSupervisorMetrics(t *testing.T) {
	eventuallyWithin(t, 2*time.Minute, "the supervisor's metrics", func() bool {
		const read = "cat /run/weir-connect.prom 2>/dev/null || true"
		text := on(t, p.machines[0], read) + on(t, p.machines[1], read)
		return strings.Contains(text, `weir_connect_task_failed{connector="copy",task="0"} 0`) &&
			strings.Contains(text, `weir_connect_source_connected{connector="orders",task="0"} 1`) &&
			strings.Contains(text, `weir_connect_certificate_end_timestamp_seconds{certificate="client"}`) || !pace(t.Context(), time.Second)
	})
}

// Debezium copies a table through a secured cluster into a second database. TestConnect_Acceptance_Soak has the
// remaining faults.
func testConnect_CopiesTableBetweenDatabases(t *testing.T) {
	p := newPipeline(t, "", 1, 2)
	step(t, "deploy", p.deploy)
	t.Run("REST rejects other clients", p.rejectsOtherClients)
	t.Run("no change", p.isUnchangedByUp)
	t.Run("mirror of itself", p.refusesMirrorOfItself)
	t.Run("shared slot", p.refusesSharedSlot)
	t.Run("deleted row", p.replicatesDeletes)
	t.Run("supervisor", p.wantSupervisorMetrics)
	t.Run("killed worker", p.survivesKilledWorker)
	t.Run("secrets", p.wantNoSecrets)
}
