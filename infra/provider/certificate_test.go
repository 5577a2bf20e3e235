package provider

import (
	"os/exec"
	"strings"
	"testing"

	"weir/provision/kafka/security/certificate"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
)

func TestCertify_KeepsValidBrokerCertificates(t *testing.T) {
	inputs := func(tls bool, servers ...property.Value) object {
		o := validInputs(t, "Kafka")
		o["mode"], o["release"] = text("kraft"), property.New(object{"version": text("4.4.0")})
		delete(o, "zookeeper")
		o["brokers"] = list(servers...)
		if tls {
			o["tls"] = property.New(object{})
		}
		return o
	}
	m1, m2 := server("m1", 0, "10.0.0.1"), server("m2", 1, "10.0.0.2")
	first := mustCheck(t, "Kafka", inputs(true, m1, m2), property.Map{})
	certificates := func(m property.Map) property.Map { return m.Get(certificatesKey).AsMap() }
	if certificates(first).Len() != 2 {
		t.Fatalf("got %v; want a certificate for each broker", first.Get(certificatesKey))
	}
	for _, of := range []property.Value{first.Get(authorityKey), certificates(first).Get("m1")} {
		if key := of.AsMap().Get("privateKey"); !key.Secret() || !strings.Contains(key.AsString(), "PRIVATE KEY") {
			t.Errorf("a key is no secret: %v", of)
		}
	}
	renamed := mustCheck(t, "Kafka", inputs(true, property.New(m1.AsMap().Set("machine", text("m9")).Set("replaces", text("m1"))), m2), first)
	if !certificates(renamed).Get("m9").Equals(certificates(first).Get("m1")) {
		t.Error("a machine that only has another name got another certificate, for which its broker restarts")
	}
	again := mustCheck(t, "Kafka", inputs(true, m1, server("m2", 1, "10.0.0.3")), first)
	if !again.Get(authorityKey).Equals(first.Get(authorityKey)) || !certificates(again).Get("m1").Equals(certificates(first).Get("m1")) {
		t.Error("what was good was made anew")
	}
	if certificates(again).Get("m2").Equals(certificates(first).Get("m2")) {
		t.Error("m2 has another address, and the certificate of the first")
	}
	off := mustCheck(t, "Kafka", inputs(false, m1, m2), first)
	if !off.Get(certificatesKey).IsNull() {
		t.Error("brokers without TLS have certificates")
	}
	if on := mustCheck(t, "Kafka", inputs(true, m1, m2), off); !on.Get(authorityKey).Equals(first.Get(authorityKey)) {
		t.Error("clients trust the first authority, and there is another when TLS comes back")
	}
}

// corporateCAScript creates a root CA, an intermediate CA signed by it, and a signing command.
const corporateCAScript = `set -e
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 900 -subj "/CN=Company Root" -keyout root.key -out root.pem
openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=Company Issuer" -keyout issuer.key -out issuer.csr
printf 'basicConstraints=critical,CA:TRUE,pathlen:0\nkeyUsage=critical,keyCertSign\n' >issuer.ext
openssl x509 -req -in issuer.csr -CA root.pem -CAkey root.key -CAcreateserial -days 400 -extfile issuer.ext -out issuer.pem
cat issuer.pem root.pem >both.pem
cat both.pem issuer.key >kept.pem
printf '#!/bin/sh\nopenssl x509 -req -CA issuer.pem -CAkey issuer.key -CAcreateserial -days 90 -copy_extensions copyall\n' >sign
chmod +x sign
`

func TestCertify_SignsWithUserSuppliedCA(t *testing.T) {
	dir := t.TempDir()
	c := exec.Command("sh", "-c", corporateCAScript)
	c.Dir = dir
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	inputs := func(tls object) object {
		o := validInputs(t, "Kafka")
		o["mode"], o["release"], o["tls"] = text("kraft"), property.New(object{"version": text("4.4.0")}), property.New(tls)
		delete(o, "zookeeper")
		o["brokers"] = list(server("m1", 0, "10.0.0.1"))
		return o
	}
	runs := &Runs{Root: dir}
	certificateOf := func(m property.Map) string {
		return m.Get(certificatesKey).AsMap().Get("m1").AsMap().Get("certificate").AsString()
	}
	issuerOf := func(m property.Map) string {
		is, err := certificate.Parse(certificateOf(m))
		if err != nil {
			t.Fatal(err)
		}
		return is.Issuer.CommonName
	}
	for name, tls := range map[string]object{
		"key in the file": {"authority": text("kept.pem")}, "signing command": {"authority": text("both.pem"), "sign": text("./sign 2>/dev/null")},
	} {
		first := mustCheckWith(t, runs, "Kafka", inputs(tls), property.Map{})
		if issuer := issuerOf(first); issuer != "Company Issuer" || strings.Count(certificateOf(first), "BEGIN") != 2 {
			t.Errorf("%s: signed by %q; want the company's, and its certificate with it:\n%s", name, issuer, certificateOf(first))
		}
		for _, of := range []property.Value{first.Get(authorityKey)} {
			if strings.Contains(of.AsMap().Get("privateKey").AsString(), "PRIVATE") {
				t.Errorf("%s: the company's key is in the state", name)
			}
		}
		if again := mustCheckWith(t, runs, "Kafka", inputs(tls), first); certificateOf(again) != certificateOf(first) {
			t.Errorf("%s: a good certificate was made anew", name)
		}
	}
}
