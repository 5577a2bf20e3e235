//go:build soak

package e2e

import (
	"strings"
	"testing"
	"time"
)

// reportsDisconnectedSource stops only the source's database, during which Debezium stays RUNNING.
func (p *pipeline) reportsDisconnectedSource(t *testing.T) {
	p.source.Crash()
	p.alerts(t, 3*time.Minute, "ConnectSourceDisconnected")
	wantAll(t, p.mustOps(t, 0, "status").stdout, "RUNNING (disconnected)", "1 without a database connection")
	wantAll(t, p.mustOps(t, 0, "connector", "describe", "orders").stdout, "task 0 of connector orders is not connected to its database")
	wantAll(t, p.mustOps(t, 10, "verify", "--only", "connect").stdout, "connector orders is RUNNING but is not connected to its database")
	if err := p.source.Resume(); err != nil {
		t.Fatal(err)
	}
	p.source.mustExec(t, "insert into public.orders (item) values ('after the outage')")
	p.wantCopied(t)
	p.mustOps(t, 0, "verify", "--only", "connect")
}

// redactsFailure adds a sink whose transformation quotes a secret when it fails. It runs after the search for secrets,
// because the worker logs the failure.
func (p *pipeline) redactsFailure(t *testing.T) {
	defer p.up(t, 0, p.sections)
	_, sink, _ := strings.Cut(p.sections, "    - name: copy\n")
	p.declare(t, p.sections+"    - name: failing\n"+strings.NewReplacer(
		"config: {", "config: {transforms: t, transforms.t.type: org.apache.kafka.connect.transforms.ExtractField$Value, ",
		"secrets: {", "secrets: {transforms.t.field: sink, ",
	).Replace(sink))
	r, err := p.ops(t.Context(), "up", "--yes", "--no-verify", "--stack", p.stack) // the task may fail before or after up ends
	if err != nil {
		t.Fatal(err)
	}
	wantNone(t, r.all(), "-marker")
	const redacted = "Unknown field: [secret]"
	eventuallyWithin(t, 2*time.Minute, "the task to fail", func() bool {
		r, err := p.ops(t.Context(), "connector", "list", "--stack", p.stack)
		return err == nil && r.code == 10 && strings.Contains(r.stdout, redacted)
	})
	wantNone(t, p.mustOps(t, 0, "connector", "describe", "failing", "-o", "json").all()+p.mustOps(t, 0, "status", "-o", "json").all()+p.mustOps(t, 10, "verify", "--only", "connect").all(), "-marker")
}
