package client

import (
	"bytes"
	"context"
	"errors"
	"go/build"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"weir/provision/fleet/rollout"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/security/certificate"
	"weir/testenv/golden"
)

func TestWrite_Golden(t *testing.T) {
	issued := withCertificate(t, "")
	own := *issued.Certificate
	for name, c := range map[string]Client{
		"writes": {User: "shop", Password: `p"a\s s`, Mechanism: access.SCRAM512, Topic: "orders", Writes: true},
		"reads":  {User: "shop", Password: "x", Mechanism: access.SCRAM256, Topic: "prices.eu", Reads: true, Group: "shop.a"},
		"both":   {User: "shop", Password: "x", Mechanism: access.SCRAM512, Topic: "orders", Writes: true, Reads: true, Group: "shop"},
		"mtls":   {User: "shop", Certificate: &own, Topic: "orders", Writes: true, Reads: true},
		"csr":    {User: "shop", Certificate: &certificate.Pair{Certificate: own.Certificate}, Topic: "prices.eu", Reads: true},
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

// Java reads the file as ISO 8859-1.
func TestWrite_EscapesPasswordAndPathForJava(t *testing.T) {
	c := Client{User: "shop", Password: "grün", Mechanism: "SCRAM-SHA-512", Dir: filepath.Join(t.TempDir(), "jürgen")}
	if _, err := c.Write(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(c.Dir, "client.properties"))
	for _, want := range []string{`password="gr\u00fcn"`, `j\u00fcrgen/ca.pem`} {
		if err != nil || !strings.Contains(string(text), want) {
			t.Errorf("got %s and %v, want %s", text, err, want)
		}
	}
}

func TestShellExample_NamesOldLibrdkafkaAfterFailure(t *testing.T) {
	c := Client{Dir: t.TempDir(), Mechanism: access.SCRAM512, Topic: "orders", Writes: true, Reads: true}
	must(c.Write())(t)
	const kcat = `#!/bin/sh
[ "$1" = -V ] || exit 1
echo "Version 1.7.1 (JSON, Transactions, IncrementalAssign, librdkafka $LIBRDKAFKA builtin.features=gzip,sasl_scram)"
`
	if err := os.WriteFile(filepath.Join(c.Dir, "kcat"), []byte(kcat), 0o700); err != nil {
		t.Fatal(err)
	}
	for version, old := range map[string]bool{"1.8.0": true, "2.0.2": true, "2.6.0": true, "2.6.1": false, "2.10.0": false, "3.0.0": false} {
		cmd := exec.CommandContext(t.Context(), "sh", filepath.Join(c.Dir, "example.sh"))
		cmd.Env = append(os.Environ(), "PATH="+c.Dir+":"+os.Getenv("PATH"), "LIBRDKAFKA="+version)
		out, err := cmd.CombinedOutput()
		if named := strings.Contains(string(out), "kcat uses librdkafka "+version+","); err == nil || named != old {
			t.Errorf("librdkafka %s: got %v and %q; want a failure, and the version as its cause: %t", version, err, out, old)
		}
	}
}

func TestShellExample_RequiresOIDCForOAuth(t *testing.T) {
	c := Client{Dir: t.TempDir(), OAuth: &inventory.OAuth{}, Topic: "orders", Reads: true}
	must(c.Write())(t)
	if err := os.WriteFile(filepath.Join(c.Dir, "kcat"), []byte("#!/bin/sh\necho \"builtin.features=$FEATURES\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	for features, works := range map[string]bool{"ssl,sasl_oauthbearer": false, "ssl,sasl_oauthbearer,http,oidc": true} {
		cmd := exec.CommandContext(t.Context(), "sh", filepath.Join(c.Dir, "example.sh"))
		cmd.Env = append(os.Environ(), "PATH="+c.Dir+":"+os.Getenv("PATH"), "FEATURES="+features)
		if out, err := cmd.CombinedOutput(); (err == nil) != works || strings.Contains(string(out), "no OIDC support") == works {
			t.Errorf("%s: got %v and %q", features, err, out)
		}
	}
}

// go mod tidy would otherwise add the example's imports to the module that contains the directory.
func TestExample_IsNotPartOfModule(t *testing.T) {
	c := Client{Dir: t.TempDir(), OAuth: &inventory.OAuth{}, Reads: true}
	must(c.Write())(t)
	found, err := build.ImportDir(c.Dir, 0)
	if !errors.As(err, new(*build.NoGoError)) || !slices.Contains(found.IgnoredGoFiles, "example.go") {
		t.Errorf("got the Go files %q and %v, want only an ignored example.go", found.GoFiles, err)
	}
}

// exampleTimeout allows for compiling and starting a program on a busy host.
const exampleTimeout = 5 * time.Minute

func TestExamples_CompileForOAuth_WithJVM(t *testing.T) {
	for _, c := range []Client{
		{Dir: t.TempDir(), OAuth: &inventory.OAuth{}, Reads: true},
		{Dir: t.TempDir(), OAuth: &inventory.OAuth{Scope: "kafka", CACertificate: "x"}, Writes: true},
	} {
		must(c.Write())(t)
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", os.DevNull, c.Dir+"/example.go").CombinedOutput(); err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	}
}

// Users copy the examples, so they must work unmodified.
func TestExamples_RunAgainstSecuredBroker_WithJVM(t *testing.T) {
	b := kafkatest.StartSecured(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(b.Admin.Create(t.Context(), kafka.Topic{Name: "orders", Partitions: 3, ReplicationFactor: 1}))
	perms := access.Permissions{Write: []string{"orders"}, Read: []string{"orders"}, Groups: []string{"shop"}}
	must(b.Admin.ChangeRules(t.Context(), "User:shop", access.Batch{ACLs: perms.ACLs()}))
	must(b.Admin.ChangeRules(t.Context(), "User:CN=shop,OU=users", access.Batch{ACLs: perms.ACLs()})) // this broker maps no principals
	own, err := b.Issuer.IssueUser("shop", time.Now())
	must(err)
	must(writeAborted(t.Context(), b.Open, "orders", 3))
	for _, c := range []Client{
		{Mechanism: access.SCRAM512, Password: `p"a\s s`, Writes: true},
		{Mechanism: access.SCRAM256, Password: "x", Reads: true, Group: "shop"},
		{Certificate: &own, Writes: true, Reads: true},
		{Certificate: &own, Reads: true},
	} {
		c.User, c.Topic, c.Bootstrap, c.Authority, c.Dir = "shop", "orders", []string{b.Certificates}, b.CA, t.TempDir()
		if c.Certificate == nil {
			c.Bootstrap = []string{b.Passwords}
			must(b.Admin.SetPassword(t.Context(), "shop", access.Password{Mechanism: c.Mechanism, Text: c.Password}))
			must(rollout.Wait(t.Context(), time.Minute, func(ctx context.Context) error {
				return b.Admin.Access().LogIn(ctx, b.Passwords, adminapi.Login{User: "shop", Password: c.Password, Mechanism: c.Mechanism, Authority: b.CA})
			}, nil))
		}
		_, err := c.Write()
		must(err)
		var want []string
		if c.Writes {
			want = append(want, "written: orders-")
		}
		if c.Reads {
			want = append(want, "read: hello\n")
		}
		for _, program := range [][]string{
			{"go", "run", c.Dir + "/example.go"},
			{"java", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", b.Software + "/libs/*", c.Dir + "/Example.java"},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), exampleTimeout)
			out, err := exec.CommandContext(ctx, program[0], program[1:]...).CombinedOutput()
			cancel()
			if err != nil || slices.ContainsFunc(want, func(line string) bool { return !strings.Contains(string(out), line) }) {
				t.Errorf("%v: %v\n%s\nwant %q", program, err, out, want)
			}
			if strings.Contains(string(out), "read: aborted") {
				t.Errorf("%v: got an aborted record, want only committed ones", program)
			}
		}
	}
}

// writeAborted writes a record to each partition, and aborts the transaction.
func writeAborted(ctx context.Context, address, topic string, partitions int32) error {
	manual := kgo.RecordPartitioner(kgo.ManualPartitioner())
	c, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.TransactionalID("aborted"), manual)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.BeginTransaction(); err != nil {
		return err
	}
	for p := range partitions {
		record := &kgo.Record{Topic: topic, Partition: p, Value: []byte("aborted")}
		if err := c.ProduceSync(ctx, record).FirstErr(); err != nil {
			return err
		}
	}
	return c.EndTransaction(ctx, kgo.TryAbort)
}

func TestScopeSetting_CarriesEncodedAudience(t *testing.T) {
	c := Client{OAuth: &inventory.OAuth{Scope: "read write", Audience: "https://k/?a&b", RequestAudience: true}}
	if got, want := c.ScopeSetting(), "read+write&audience=https%3A%2F%2Fk%2F%3Fa%26b"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
