package provider

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/provision/kafka/security/certificate"
	"weir/provision/remote/remotetest"
)

// Clients trust the CA, so it must not be lost with the state while the data still exists.
func TestCA_SurvivesLossOfState(t *testing.T) {
	root := t.TempDir()
	server := serveTo(t, &Runs{Root: root})
	check := func(before property.Map) property.Map {
		t.Helper()
		inputs := validInputs(t, "Kafka")
		inputs["mode"], inputs["release"], inputs["tls"] = text("kraft"), property.New(object{"version": text("4.4.0")}), property.New(object{})
		delete(inputs, "zookeeper")
		res, err := server.Check(p.CheckRequest{Urn: urn("Kafka"), Inputs: property.NewMap(inputs), State: before})
		if err != nil || len(res.Failures) > 0 {
			t.Fatal(err, res.Failures)
		}
		return res.Inputs
	}
	first := check(property.Map{})
	file := filepath.Join(root, ".weir", "test", "authority.pem")
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 {
		t.Fatalf("got %v, %v; want the authority and its key in a file that only its owner reads", info, err)
	}
	if again := check(property.Map{}); !again.Get(authorityKey).Equals(first.Get(authorityKey)) {
		t.Error("without the state, there is another authority: clients do not know the brokers any more")
	}
	if err := os.Remove(file); err != nil { // simulate a stack created before the CA file was introduced
		t.Fatal(err)
	}
	check(first)
	if again := check(property.Map{}); !again.Get(authorityKey).Equals(first.Get(authorityKey)) {
		t.Error("the authority of the state was not kept beside it")
	}
	if err := os.WriteFile(file, []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	inputs := first.Delete(authorityKey).Delete(certificatesKey)
	if _, err := server.Check(p.CheckRequest{Urn: urn("Kafka"), Inputs: inputs}); err == nil {
		t.Error("a damaged authority was replaced without a word")
	}
}

// If the stack's state is lost, the certificates are recovered from the machines.
func TestCertify_RecoversCertificatesFromMachines(t *testing.T) {
	now := time.Now()
	old, err := certificate.NewCA("test", now)
	if err != nil {
		t.Fatal(err)
	}
	const address = "10.0.0.1"
	own, err := old.Issue(address, now)
	if err != nil {
		t.Fatal(err)
	}
	m := remotetest.Start(t, remotetest.Config{Name: "m1"})
	for _, c := range []struct {
		name, cluster, key string
		taken, same        bool // whether the broker's certificate and the CA, respectively, are reused
	}{
		{"current version", "test", old.Key, true, true},
		{"earlier version without the CA key on the machines", "test", "", true, false},
		{"different cluster", "other", old.Key, false, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			for name, text := range map[string]string{
				"server.properties": "ssl.keystore.location=" + dir + "/broker-1.pem\nssl.truststore.location=" + dir + "/authority-1.pem\n",
				"broker-1.pem":      own.Key + own.Certificate, "authority-1.pem": old.Certificate, "authority-1.key": c.key,
			} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			inputs := validInputs(t, "Kafka")
			inputs["cluster"], inputs["configDir"] = text(c.cluster), text(dir)
			inputs["mode"], inputs["release"], inputs["tls"] = text("kraft"), property.New(object{"version": text("4.4.0")}), property.New(object{})
			inputs["security"] = property.New(object{})
			inputs["brokers"] = list(property.New(server("m1", 0, address).AsMap().Set("connection", connectionTo(m))))
			delete(inputs, "zookeeper")
			first := mustCheck(t, "Kafka", inputs, property.Map{})
			next := mustCheck(t, "Kafka", inputs, first)
			authority, issued := first.Get(authorityKey).AsMap(), first.Get(certificatesKey).AsMap().Get("m1").AsMap()
			if taken := issued.Get("certificate").AsString() == own.Certificate && issued.Get("privateKey").AsString() == own.Key; taken != c.taken {
				t.Errorf("the broker keeps its certificate: %t, want %t", taken, c.taken)
			}
			trusted := authority.Get("certificate").AsString()
			if same := trusted == old.Certificate && authority.Get("privateKey").AsString() == old.Key; same != c.same {
				t.Errorf("the authority is the same: %t, want %t", same, c.same)
			}
			if knows := certificate.Bundle(trusted).Contains(old.Certificate); knows != c.taken {
				t.Errorf("who trusts the authority knows the servers of the old one: %t, want %t", knows, c.taken)
			}
			if !next.Get(authorityKey).Equals(first.Get(authorityKey)) || !next.Get(certificatesKey).Equals(first.Get(certificatesKey)) {
				t.Error("the next run has other certificates")
			}
		})
	}
}
