package main

import (
	"context"
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"weir/ops/internal/access/denial"
	"weir/ops/internal/exit"
	"weir/ops/internal/root"
	"weir/ops/internal/stacks/client"
	"weir/ops/internal/topics/topic"
	"weir/provision/fleet/rollout"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/kafkatest"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"
	"weir/provision/remote/timeout"
)

// clientPassword needs escapes in a JAAS string, and SASLprep would change its last character. All passwords start with secretMark.
const (
	secretMark     = "s3cr"
	clientPassword = secretMark + `"t\ ;=#²`
)

// clientFixture is a broker with the users shop, which may only consume topic orders, and owner, which has all permissions on the
// topics team.*. The working directory is empty, apart from their files.
type clientFixture struct {
	kafkatest.SecuredBroker
	oracle string
}

func TestClientConfig_WithJVM(t *testing.T) {
	oracle, err := filepath.Abs("testdata/ListTopics.java")
	check(t, err)
	f := clientFixture{oracle: oracle, SecuredBroker: kafkatest.StartSecured(t,
		`ssl.principal.mapping.rules=RULE:^.*CN=([^,]+).*$/$1/`, "min.insync.replicas=1", "log.retention.ms=-1",
		"listener.name.passwords.sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256,PLAIN",
		`listener.name.passwords.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_shop="s3cr\\\\plain";`)}
	t.Chdir(t.TempDir())
	t.Setenv("WEIR_ROOT", "")
	t.Setenv(timeout.Variable, "10")
	for _, name := range []string{"orders", "payroll"} {
		check(t, f.Admin.Create(t.Context(), kafka.Topic{Name: name, Partitions: 1, ReplicationFactor: 1}))
	}
	f.addUser(t, "shop", access.ACL{Resource: access.Topic, Name: "orders", Operation: access.Read}, access.ACL{Resource: access.Group, Name: "shop", Operation: access.Read})
	f.addUser(t, "owner", access.ACL{Resource: access.Topic, Name: "team.", Prefix: true, Operation: "All"})
	f.addUser(t, "tuner", access.ACL{Resource: access.Topic, Name: "team.a", Operation: "AlterConfigs"}, access.ACL{Resource: access.Topic, Name: "team.", Prefix: true, Operation: access.Describe})
	f.addUser(t, "admin", access.ACL{Resource: access.Cluster, Name: "kafka-cluster", Operation: "All"}, access.ACL{Resource: access.Topic, Name: "team.b", Operation: access.Describe})
	t.Run("password without SASLprep", func(t *testing.T) { // through sarama, as for jobs and ops doctor
		check(t, f.Admin.Access().LogIn(t.Context(), f.Passwords, adminapi.Login{User: "shop", Password: clientPassword, Mechanism: access.SCRAM512, Authority: f.CA}))
	})
	t.Run("formats", f.testFormats)
	t.Run("commands", f.testCommands)
	t.Run("variable", func(t *testing.T) {
		t.Setenv("WEIR_CLIENT_CONFIG", "shop")
		for line, want := range map[string]string{"topic elect": "requires the stack", "console consumer orders --jvm": "--jvm requires the stack", "topic list": "orders"} {
			if _, all, _ := runOps(t, "", line); !strings.Contains(all, want) {
				t.Errorf("ops %s: want %q", line, want)
			}
		}
	})
	t.Run("denials", f.testDenials)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// addUser creates a user, and the directory of its client files, which is then moved as if to another host.
func (f clientFixture) addUser(t *testing.T, name string, acls ...access.ACL) {
	for i := range acls {
		acls[i].Host = access.Anywhere
	}
	for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512"} {
		check(t, f.Admin.SetPassword(t.Context(), name, access.Password{Mechanism: mechanism, Text: clientPassword}))
	}
	check(t, f.Admin.ChangeRules(t.Context(), "User:"+name, access.Batch{ACLs: acls}))
	check(t, rollout.Wait(t.Context(), time.Minute, func(ctx context.Context) error { return f.Admin.CheckACLsPropagated(ctx, "User:"+name, acls) }, nil))
	c := client.Client{User: name, Password: clientPassword, Mechanism: "SCRAM-SHA-512", Bootstrap: []string{f.Passwords}, Authority: f.CA, Dir: filepath.Join(t.TempDir(), name)}
	_, err := c.Write()
	check(t, err)
	check(t, os.Rename(c.Dir, name))
}

// runOps returns the standard output of a command, both of its outputs, and its exit code.
func runOps(t *testing.T, input, line string) (stdout, all string, code exit.Code) {
	t.Helper()
	var out, errOut strings.Builder
	code = root.Execute(t.Context(), strings.Fields(line), testRoutes, strings.NewReader(input), &out, &errOut)
	if all = errOut.String() + out.String(); strings.Contains(all, secretMark) || strings.Contains(all, "--stack") {
		t.Errorf("ops %s printed a password or --stack:\n%s", line, all)
	}
	t.Logf("$ ops %s\n%s", line, all)
	return out.String(), all, code
}

func runTool(t *testing.T, line string) string {
	t.Helper()
	words := strings.Fields(line)
	c := exec.CommandContext(t.Context(), words[0], words[1:]...)
	c.Env = append(os.Environ(), "JAVA_TOOL_OPTIONS=-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1")
	out, err := c.CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}

// writeStores writes a certificate for user shop in each format.
func (f clientFixture) writeStores(t *testing.T) {
	own, err := f.Issuer.IssueUser("shop", time.Now())
	check(t, err)
	_, err = client.Client{User: "shop", Certificate: &own, Bootstrap: []string{f.Certificates}, Authority: f.CA, Dir: "exported"}.Write()
	check(t, err)
	for name, text := range map[string]string{"ca.pem": f.CA, "key.pem": own.Key, "cert.pem": own.Certificate, "both.pem": own.Key + own.Certificate} {
		check(t, os.WriteFile(name, []byte(text), 0o600))
	}
	const convert = "keytool -importkeystore -srckeystore openssl.p12 -srcstorepass s3cr-store -deststorepass s3cr-store -srcalias shop "
	for _, line := range []string{
		"openssl pkcs12 -export -inkey key.pem -in cert.pem -name shop -passout pass:s3cr-store -out openssl.p12",
		"openssl pkcs8 -topk8 -in key.pem -v1 PBE-SHA1-3DES -passout pass:s3cr-key -out 3des.pem",
		"openssl pkcs8 -topk8 -in key.pem -v2 aes-256-cbc -passout pass:s3cr-key -out aes.pem",
		convert + "-deststoretype JKS -destkeypass s3cr-key -destkeystore keytool.jks",
		convert + "-deststoretype PKCS12 -destkeystore keytool.p12",
		"keytool -importcert -noprompt -file ca.pem -storepass s3cr-trust -storetype JKS -keystore trust.jks",
		"keytool -importcert -noprompt -file ca.pem -storepass s3cr-trust -storetype PKCS12 -keystore trust.p12",
	} {
		runTool(t, line)
	}
}

// testFormats checks that ops authenticates as the same user as Kafka's client or kcat does with the same file.
func (f clientFixture) testFormats(t *testing.T) {
	f.writeStores(t)
	inline := func(file, lineBreak string) string {
		text, err := os.ReadFile(file)
		check(t, err)
		return strings.ReplaceAll(strings.TrimSpace(string(text)), "\n", lineBreak) + "\n"
	}
	mtls, sasl := "bootstrap.servers="+f.Certificates+"\nsecurity.protocol=SSL\n", "bootstrap.servers="+f.Passwords+"\nsecurity.protocol=SASL_SSL\n"
	const (
		pemTrust = "ssl.truststore.type=PEM\nssl.truststore.location=ca.pem\n"
		login    = "sasl.jaas.config=org.apache.kafka.common.security."
		store    = "ssl.keystore.password=s3cr-store\nssl.keystore.location="
	)
	files := map[string]string{
		"plaintext.properties": "bootstrap.servers=" + f.Open,
		"scram.properties": sasl + pemTrust + "sasl.mechanism=SCRAM-SHA-256\r\n" + login + "scram.ScramLoginModule required \\\r\n\tusername='shop' \\\r\n" +
			`  password="s3cr\\"t\\\\ \` + "\r\n" + `   ;\=#\u00b2";`,
		"plain.properties":   sasl + "ssl.truststore.location=trust.jks\nsasl.mechanism=PLAIN\n" + login + `plain.PlainLoginModule required username=shop password="s3cr\\\\plain";`,
		"jks.properties":     mtls + store + "keytool.jks\nssl.key.password=s3cr-key\nssl.truststore.location=trust.jks\nssl.truststore.password=s3cr-trust",
		"keytool.properties": mtls + store + "keytool.p12\nssl.truststore.type=PKCS12\nssl.truststore.location=trust.p12\nssl.truststore.password=s3cr-trust",
		"openssl.properties": mtls + pemTrust + store + "openssl.p12\nssl.keystore.type=PKCS12",
		"pem.properties":     mtls + pemTrust + "ssl.keystore.type=PEM\nssl.keystore.location=both.pem",
		"inline.properties": mtls + "ssl.keystore.type=PEM\nssl.truststore.type=PEM\nssl.key.password=s3cr-key\nssl.keystore.key=" + inline("3des.pem", " \\\n  ") +
			"ssl.keystore.certificate.chain=" + inline("cert.pem", `\n`) + "ssl.truststore.certificates=" + inline("ca.pem", " \\\n"),
		"pem.conf":   mtls + "ssl.ca.location=ca.pem\nssl.certificate.location=cert.pem\nssl.key.location=aes.pem\nssl.key.password=s3cr-key",
		"p12.conf":   mtls + "ssl.ca.location=ca.pem\n" + store + "openssl.p12",
		"plain.conf": sasl + "ssl.ca.location=ca.pem\nsasl.mechanisms=PLAIN\nsasl.username=shop\nsasl.password=" + `s3cr\plain`,
	}
	for name, text := range files {
		check(t, os.WriteFile(name, []byte(text+"\n"), 0o600))
	}
	names := append(slices.Sorted(maps.Keys(files)), "exported/client.properties", "exported/librdkafka.conf")
	java := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return strings.HasSuffix(name, ".conf") })
	oracle := runTool(t, "java -cp "+f.Software+"/libs/* "+f.oracle+" "+strings.Join(java, " "))
	for _, name := range names {
		if !slices.Contains(java, name) {
			var listed []string
			for _, m := range regexp.MustCompile(`topic "(.*)" with`).FindAllStringSubmatch(runTool(t, "kcat -L -m 60 -F "+name), -1) {
				listed = append(listed, m[1])
			}
			oracle += name + " " + strings.Join(listed, " ") + "\n"
		}
		var list topic.List
		out, all, _ := runOps(t, "", "topic list -o json --client-config "+name)
		got, want := name, name+" orders"
		if err := json.Unmarshal([]byte(out), &list); err != nil {
			t.Errorf("%s: %s", name, all)
		}
		for _, one := range list.Topics {
			got += " " + one.Name
		}
		if name == "plaintext.properties" {
			want += " payroll"
		}
		if got != want || !slices.Contains(strings.Split(oracle, "\n"), got) {
			t.Errorf("got %q, want %q, which the oracle must report too:\n%s", got, want, oracle)
		}
	}
}

func (f clientFixture) testCommands(t *testing.T) {
	for name, text := range map[string]string{
		"wrong.conf":     "security.protocol=sasl_ssl\nssl.ca.location=shop/ca.pem\nsasl.mechanisms=SCRAM-SHA-512\nsasl.username=shop\nsasl.password=s3cr-wrong",
		"untrusted.conf": "security.protocol=ssl",
		"no-key.conf":    "security.protocol=ssl\nssl.ca.location=shop/ca.pem",
	} {
		check(t, os.WriteFile(name, []byte(text), 0o600))
	}
	const shop, owner, tuner = " --client-config shop", " --client-config owner", " --client-config tuner"
	operator := " --bootstrap-server " + f.Open
	for _, c := range []struct {
		line string
		code exit.Code
		want string // a regular expression, in which a dot matches line breaks too
	}{
		{"topic list --client-config wrong.conf --bootstrap-server " + f.Passwords, exit.Failed, "authenticate as shop: invalid username or password"},
		{"topic list --client-config untrusted.conf --bootstrap-server " + f.Certificates, exit.Failed, "signed by an untrusted CA.*ssl.ca.location"},
		{"topic list --client-config no-key.conf --bootstrap-server " + f.Passwords, exit.Failed, "set security.protocol to SASL_SSL"},
		{"topic list --client-config no-key.conf --bootstrap-server " + f.Certificates, exit.Failed, "cannot connect to .*hint: no client certificate is configured"},
		{"topic list --bootstrap-server " + f.Passwords, exit.Failed, "security.protocol"},
		{"console producer orders" + operator, exit.OK, "2 records acknowledged"},
		{"topic list" + operator, exit.OK, `orders +1 +1 +0 +\d+ B +-`},

		{"topic list" + shop, exit.OK, `sizes \(requires Describe on the cluster\).*orders +1 +1 +0 +- +-\n$`},
		{"topic describe orders" + shop, exit.OK, `settings \(requires DescribeConfigs on topic orders\).*1 replica\n.*0 to 2 +-`},
		{"topic describe orders -o json" + shop, exit.OK, `"declared": null.*"bytes": -1`},
		{"topic describe payroll" + shop, exit.Failed, "missing permission: Describe on topic payroll"},
		{"console consumer orders --from-beginning --to-end" + shop, exit.OK, "^a\nb\n$"},
		{"console consumer orders --partition 0 --offset 9999 --count 1" + shop, exit.Failed, "out of range.*no partition can be read"},
		{"console consumer payroll" + shop, exit.Failed, "missing permission: Read on topic payroll"},
		{"console producer orders" + shop, exit.Failed, "missing permission: Write on topic orders"},
		{"topic alter orders --partitions 2 --config retention.ms=1 --yes" + shop, exit.Failed, "missing permission: AlterConfigs and Alter on topic orders"},
		{"topic delete orders --dry-run" + shop, exit.Failed, "missing permission: Delete on topic orders"},
		{"topic delete-records orders --before-offset 1 --yes-delete-data" + shop, exit.Failed, "missing permission: Delete on topic orders"},
		{"group reset shop --topic orders --to-earliest --yes" + shop, exit.OK, "without the stack"},
		{"group list" + shop, exit.OK, `shop +.*Empty`},
		{"group describe shop --observe 0" + shop, exit.OK, "lag 2"},
		{"group reset shop --topic orders:0 --shift 1 --yes" + shop, exit.OK, "without the stack"},
		{"group lag" + shop, exit.OK, "groups that you may not describe.*shop +orders"},
		{"group describe shop --observe 0" + shop, exit.OK, "lag 1"},
		{"group reset shop --topic payroll --to-earliest --yes" + operator, exit.OK, "payroll-0"},
		{"group describe shop --observe 0" + shop, exit.OK, "topics that you may not describe"},
		{"group lag shop" + shop, exit.OK, "topics that you may not describe"},
		{"group reset shop --to-earliest --dry-run" + shop, exit.OK, "topics that you may not describe"},
		{"group delete shop --dry-run" + operator, exit.OK, "also deletes the group's offsets for any topics that you may not describe"},
		{"group delete shop --topic payroll --yes" + operator, exit.OK, "deleted"},
		{"group describe billing" + shop, exit.Failed, "Describe.* on group billing"},
		{"group reset shop --topic payroll --to-latest --yes" + shop, exit.Failed, "topic payroll.*Describe"},
		{"group delete shop --yes" + shop, exit.Failed, "Delete.* on group shop"},
		{"group delete shop --dry-run" + shop, exit.Failed, "missing permission: Delete on group shop"},
		{"group delete shop --topic orders --dry-run" + shop, exit.Failed, "missing permission: Delete on group shop"},
		{"group reset shop --topic payroll --to-latest --save none.csv --dry-run" + operator, exit.Failed, "to save in the selected partitions.*omit --save"},
		{"transaction list" + shop, exit.OK, "no transactions found"},
		{"transaction abort billing-1 --yes" + shop, exit.Failed, "billing-1.* Describe on that transactional id"},

		{"console producer team.a" + owner, exit.Failed, "hint: ask the cluster's operator to create it or, if you have the Create permission, run ops topic create --client-config owner team.a"},
		{"topic create team.a --partitions 1 --config segment.ms=700000000 --yes" + owner, exit.OK, "without the stack, weir cannot check.*topic team.a created"},
		{"topic create team.a --yes" + owner, exit.Failed, "already exists.*ops topic describe --client-config owner team.a"},
		{"topic create team.b --dry-run" + tuner, exit.Failed, "missing permission: Create on topic team.b"},
		{"topic describe team.b" + owner, exit.Failed, "no such topic; did you mean team.a"},
		{"console producer team.a" + owner, exit.OK, "2 records acknowledged"},
		{"topic alter team.a --config retention.ms=0 --yes" + owner, exit.Failed, "expires up to 2 of 2 records in topic team.a, by changing retention.ms from -1 to 0.*--yes-delete-data"},
		{"topic alter team.a --config retention.ms=3600000 --yes" + owner, exit.Failed, "time is unknown.*delete-data"},
		{"topic alter team.a --config retention.ms=3600000 --dry-run" + operator, exit.OK, "none expires yet"},
		{"topic delete-records team.a --before-time 1h --yes-delete-data" + owner, exit.Failed, "time is unknown"},
		{"topic alter team.a --partitions 2 --config max.message.bytes=2000000 --yes" + owner, exit.OK, "topic team.a altered"},
		{"topic delete-records team.a --partition 0 --before-time 0s --dry-run" + owner, exit.OK, "groups that you may not describe"},
		{"topic delete team.a --yes" + tuner, exit.Failed, "missing permission: Delete on topic team.a"},
		{"topic describe team.a" + tuner, exit.OK, "2 partitions.*segment.ms=700000000"},
		{"topic delete team.a --yes" + owner, exit.OK, "2 offsets, size unknown.*topic team.a deleted"},

		{"topic create team.b --partitions 1 --config segment.ms=700000000 --yes" + owner, exit.OK, "topic team.b created"},
		{"topic delete orders --yes --client-config admin", exit.Failed, "missing permission: Describe on topic orders"},
		{"topic delete team.b --yes --client-config admin", exit.OK, "topic team.b deleted"},
	} {
		if _, all, code := runOps(t, "a\nb\n", c.line); code != c.code || !regexp.MustCompile("(?s)"+c.want).MatchString(all) {
			t.Errorf("ops %s: got exit code %d, want %d and %q", c.line, code, c.code, c.want)
		}
	}
}

// testDenials checks that ops doctor would list only the resources that testCommands names.
func (f clientFixture) testDenials(t *testing.T) {
	text, err := os.ReadFile(f.Log)
	check(t, err)
	var journal []byte
	for line := range strings.Lines(string(text)) {
		if strings.Contains(line, " is Denied ") {
			journal = append(journal, "1767323040.000001 one kafka[7]: "+line...)
		}
	}
	machine := remotetest.New("one").On(remotetest.Any(), func(remote.Script, []byte) (remote.Result, error) { return remote.Result{Stdout: journal}, nil })
	log, err := denial.Read(t.Context(), machine, nil)
	check(t, err)
	if log.Probes == 0 || len(log.Entries) == 0 {
		t.Errorf("got %d probes and %d other denials, want both", log.Probes, len(log.Entries))
	}
	for _, e := range log.Entries {
		if !regexp.MustCompile(`^(orders|payroll|team\.[ab]|billing|shop)$`).MatchString(e.Request.Name) {
			t.Errorf("got the denial %+v, on a resource that no command has named", e)
		}
		if e.User == "shop" && e.Request.Operation == "DescribeConfigs" {
			t.Errorf("got the denial %+v, for a request that the user has not asked for", e)
		}
	}
}
