package client

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/provision/broker"
	"weir/provision/certificate"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/kafkatest"
	"weir/provision/rollout"
	"weir/testenv/golden"
)

func TestWrite_Golden(t *testing.T) {
	issued := withCertificate(t, "")
	own := *issued.Certificate
	for name, c := range map[string]Client{
		"writes": {User: "shop", Password: `p"a\s s`, Mechanism: access.SCRAM512, Topic: "orders", Writes: true},
		"reads":  {User: "shop", Password: "x", Mechanism: access.SCRAM256, Topic: "prices.eu", Group: "shop.a"},
		"mtls":   {User: "shop", Certificate: &own, Topic: "orders", Writes: true},
		"csr":    {User: "shop", Certificate: &certificate.Pair{Certificate: own.Certificate}, Topic: "prices.eu", Group: "shop.a"},
		"oauth": {
			User: "shop", Password: `s"e\c`, Topic: "orders", Writes: true,
			OAuth: &inventory.OAuth{TokenURL: "https://idp.example/token", Scope: "kafka write", CACertificate: "-----BEGIN CERTIFICATE-----\n"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			parent := t.TempDir()
			c.Dir, c.Bootstrap, c.Authority = filepath.Join(parent, "client-shop"), []string{"10.0.0.1:9096", "10.0.0.2:9096"}, "-----BEGIN CERTIFICATE-----\n"
			if c.Certificate != nil {
				c.Authority = issued.Authority
			}
			files, err := c.Write()
			if err != nil {
				t.Fatal(err)
			}
			var all strings.Builder
			for _, file := range files {
				text, err := os.ReadFile(filepath.Join(c.Dir, file))
				if err != nil {
					t.Fatal(err)
				}
				if c.Certificate != nil { // its keys and its password are random
					if text = bytes.ReplaceAll(text, []byte(storePassword(c.Dir)), []byte("PASSWORD")); slices.Contains([]string{".pem", ".p12"}, filepath.Ext(file)) {
						text = nil
					}
				}
				all.WriteString("-- " + file + " --\n" + strings.ReplaceAll(string(text), parent, "/home/fams") + "\n")
			}
			golden.Compare(t, name+".txt", all.String())
			if info, err := os.Stat(c.Dir); err != nil || info.Mode().Perm() != 0o700 {
				t.Errorf("the directory is %v, %v; want it for its owner alone", info.Mode(), err)
			}
		})
	}
}

// exampleTimeout allows for compiling and starting a program on a busy host.
const exampleTimeout = 5 * time.Minute

func TestExamples_CompileForOAuth(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles programs")
	}
	for _, c := range []Client{
		{Dir: t.TempDir(), OAuth: &inventory.OAuth{}},
		{Dir: t.TempDir(), OAuth: &inventory.OAuth{Scope: "kafka", CACertificate: "x"}, Writes: true},
	} {
		must(c.Write())(t)
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", os.DevNull, c.Dir+"/example.go").CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	}
}

// Users copy the examples, so they must work unmodified.
func TestExamples_RunAgainstSecuredBroker(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a broker")
	}
	b := kafkatest.StartSecured(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(b.Admin.Create(t.Context(), kafka.Topic{Name: "orders", Partitions: 1, ReplicationFactor: 1}))
	perms := access.Permissions{Write: []string{"orders"}, Read: []string{"orders"}, Groups: []string{"shop"}}
	must(b.Admin.ChangeRules(t.Context(), "User:shop", access.Batch{ACLs: perms.ACLs()}))
	must(b.Admin.ChangeRules(t.Context(), "User:CN=shop,OU=users", access.Batch{ACLs: perms.ACLs()})) // this broker maps no principals
	own, err := b.Issuer.IssueUser("shop", time.Now())
	must(err)
	for _, c := range []Client{
		{Mechanism: access.SCRAM512, Password: `p"a\s s`, Writes: true}, {Mechanism: access.SCRAM256, Password: "x", Group: "shop"},
		{Certificate: &own, Writes: true},
	} {
		c.User, c.Topic, c.Bootstrap, c.Authority, c.Dir = "shop", "orders", []string{b.Certificates}, b.CA, t.TempDir()
		if c.Certificate == nil {
			c.Bootstrap = []string{b.Passwords}
			must(b.Admin.SetPassword(t.Context(), "shop", access.Password{Mechanism: c.Mechanism, Text: c.Password}))
			must(rollout.Wait(t.Context(), time.Minute, func(ctx context.Context) error {
				return b.Admin.Access().LogIn(ctx, b.Passwords, broker.Login{User: "shop", Password: c.Password, Mechanism: c.Mechanism, Authority: b.CA})
			}, nil))
		}
		_, err := c.Write()
		must(err)
		want := "hello"
		if c.Writes {
			want = "written: orders-0@"
		}
		for _, program := range [][]string{{"go", "run", c.Dir + "/example.go"}, {"java", "-cp", b.Software + "/libs/*", c.Dir + "/Example.java"}} {
			ctx, cancel := context.WithTimeout(t.Context(), exampleTimeout)
			out, err := exec.CommandContext(ctx, program[0], program[1:]...).CombinedOutput()
			cancel()
			if err != nil || !strings.Contains(string(out), want) {
				t.Errorf("%v: %v\n%s\nwant %s", program, err, out, want)
			}
		}
	}
}
