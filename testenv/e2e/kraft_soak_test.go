//go:build soak

package e2e

import (
	"context"
	"slices"
	"testing"

	"weir/testenv"
)

// TLS is enabled and then disabled on a running cluster under load. Each time, a run is killed as soon as one
// broker's listeners differ from the rest.
func TestTLS_EnabledAndDisabledUnderLoad_Soak(t *testing.T) {
	k := newKraft(t, "4.4.0")
	k.up(t, "--no-verify")
	l := startLoad(t, "secured", k.brokers)
	changed := func(to string) func(context.Context) bool {
		return func(ctx context.Context) bool {
			return slices.ContainsFunc(k.machines, func(m testenv.Machine) bool {
				_, err := m.Exec(ctx, "grep", "-q", to, "/etc/weir/kafka/server.properties")
				return err == nil
			})
		}
	}
	k.declare(t, "4.4.0, tls: {}")
	if err := killUpWhen(t, k.project, kraftStack, changed("BROKERS://"), "--yes"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, k.up(t, "--yes"), "cluster "+kraftStack+" is healthy")
	k.wantTLSWrites(t)
	wantAll(t, k.up(t, "--no-verify"), "no changes, checked in")

	k.declare(t, "4.4.0")
	if err := killUpWhen(t, k.project, kraftStack, changed("listener.name=PLAINTEXT"), "--yes"); err != nil {
		t.Fatal(err)
	}
	wantAll(t, k.up(t, "--yes"), "cluster "+kraftStack+" is healthy")
	if changed("ssl")(t.Context()) {
		t.Error("a broker still has settings of TLS")
	}
	l.finish(t)
}
