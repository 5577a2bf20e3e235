package restartgate

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http/httptest"
	"os"
	"slices"
	"testing"
	"time"

	"weir/provision/fleet/health"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

func TestRenew_ReloadsCertificateWithoutRestart_WithJVM(t *testing.T) {
	b := kafkatest.StartSecured(t)
	issued, err := b.Issuer.Issue("127.0.0.1", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	pair, err := tls.X509KeyPair([]byte(issued.Certificate), []byte(issued.Key))
	if err != nil {
		t.Fatal(err)
	}
	const setting = "listener.name.passwords.ssl.keystore.location"
	r := Roll{Admin: b.Admin, Brokers: map[string]int32{"m1": 1}}
	r.Renewals = map[int32]kafka.Renewal{1: {Certificate: pair.Certificate[0], File: b.KeyFile, Settings: map[string]string{b.Passwords: setting}}}
	reconfigured, warned := 0, 0
	r.Reconfigured = func(string, map[string]string) { reconfigured++ }
	r.Warn = func(string, health.Findings) { warned++ }
	if err := os.WriteFile(b.KeyFile, []byte(issued.Key+issued.Certificate), 0o600); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second call must be a no-op
		if err := r.renew(t.Context(), "m1"); err != nil {
			t.Fatal(err)
		}
	}
	if shown := r.presentedCert(t.Context(), b.Passwords); !slices.Equal(shown, pair.Certificate[0]) || reconfigured != 1 || warned != 0 {
		t.Errorf("the broker was told %d times, with %d warnings; it shows the new certificate: %t", reconfigured, warned, slices.Equal(shown, pair.Certificate[0]))
	}
	foreign := httptest.NewTLSServer(nil)
	defer foreign.Close()
	if old := r.staleCertAddresses(t.Context(), kafka.Renewal{Certificate: pair.Certificate[0], Settings: map[string]string{foreign.Listener.Addr().String(): setting}}); len(old) > 0 {
		t.Error("a certificate that weir did not make is to be replaced")
	}
	err = rollout.Wait(t.Context(), time.Minute, func(ctx context.Context) error { // the broker applies the deletion asynchronously
		left, err := b.Admin.DynamicOverrides(ctx, 1, []string{setting})
		if len(left) > 0 {
			return fmt.Errorf("%v outlives the change, and would hide the key store of another CA", left)
		}
		return err
	}, nil)
	if err != nil {
		t.Error(err)
	}
}
