package stack_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/property"
	"go.yaml.in/yaml/v3"

	"weir/infra/stack/catalog"
	kafkacomponent "weir/infra/stack/component/kafka"
	topicscomponent "weir/infra/stack/component/topics"
	"weir/infra/stack/component/users"
	internal "weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/recovery"
	"weir/infra/stack/stackfile"
	"weir/infra/stack/stacktest"
	"weir/infra/stack/survey"
	"weir/provision/connect/connector"
	"weir/provision/inventory"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
	"weir/provision/machine"
)

// recoverableCluster returns a stack file's cluster as JSON, with minimal SSH settings and without the settings
// that leave no trace on the machines.
func recoverableCluster(t *testing.T, file string) string {
	t.Helper()
	var doc struct {
		Config struct {
			Cluster map[string]any `yaml:"weir:cluster"`
		}
	}
	if err := yaml.Unmarshal([]byte(file), &doc); err != nil {
		t.Fatal(err)
	}
	cluster := doc.Config.Cluster
	cluster["ssh"] = map[string]any{"agent": true, "insecureIgnoreHostKey": true}
	delete(cluster, "containers")
	delete(cluster, "java")
	for _, m := range cluster["machines"].([]any) {
		for _, key := range []string{"container", "sshAddress", "port", "user", "hostKey"} {
			delete(m.(map[string]any), key)
		}
	}
	if k, ok := cluster["kafka"].(map[string]any); ok {
		delete(k, "release") // would trigger a download
	}
	text, err := json.Marshal(cluster)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// projectWithJobs returns a project directory that contains fake job binaries.
func projectWithJobs(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	for _, place := range []string{
		"bin/jobs/linux-amd64/weir-backup", "bin/jobs/linux-arm64/weir-backup", "bin/jobs/linux-amd64/weir-producer", "bin/jobs/linux-amd64/weir-popularity",
		"bin/jobs/linux-amd64/weir-exporter", "bin/jobs/linux-arm64/weir-exporter", "bin/jobs/linux-arm64/weir-producer", "bin/jobs/linux-arm64/weir-popularity", "bin/jobs/weir-popularity-spark.jar",
	} {
		file := filepath.Join(root, place)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte("a program"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	stacktest.WriteJar(t, filepath.Join(root, "job.jar"), map[string]string{"META-INF/MANIFEST.MF": "Main-Class: forum.Own\n", "forum/Own.class": ""})
	return root
}

// maskedSecret matches Kafka settings whose values are masked in the rendered state. On a machine, they are
// references to the secrets file.
var maskedSecret = regexp.MustCompile(`(?m)^((?:ssl|listener\.name)\S+)=\[secret [0-9a-f]+\]$`)

// installed returns the files that ops up would leave on each machine, in reverse machine order.
func installed(t *testing.T, config internal.Config, made map[string]property.Map) []survey.Remains {
	t.Helper()
	var all []survey.Remains
	for _, m := range slices.Backward(config.Machines) {
		r := survey.Remains{Address: m.Address, Written: machine.Written{
			Manifests: map[string]machine.Manifest{}, Texts: map[string]string{}, InUse: map[string]string{},
			Facts: machine.Facts{Architecture: runtime.GOARCH},
		}}
		if m.Architecture != "" {
			r.Facts.Architecture = m.Architecture
		}
		for token, machines := range made {
			kind, name, _ := strings.Cut(strings.TrimPrefix(token, "weir:index:"), " ")
			has, ok := machines.GetOk(m.Name)
			if !ok {
				continue
			}
			component := map[string]string{"Host": "host", "ZooKeeper": "zookeeper", "Kafka": "kafka", "Hdfs": "hdfs", "Spark": "spark", "Connect": "connect", "Metrics": "metrics", "Monitoring": "monitoring", "Job": "job-" + name, "SparkJob": "job-" + name}[kind]
			manifest := machine.Manifest{Cluster: config.Name, Component: component, Machine: m.Name}
			for path, f := range has.AsMap().Get("files").AsMap().All {
				manifest.Files = append(manifest.Files, path)
				r.Texts[path] = f.AsMap().Get("content").AsString()
				if strings.Contains(r.Texts[path], "\nconfig.providers=weir") {
					r.Texts[path] = maskedSecret.ReplaceAllString(r.Texts[path], "$1=$${weir:/etc/weir/kafka/secrets.properties:$1}")
				}
			}
			for name, text := range has.AsMap().Get("releases").AsMap().All {
				found := regexp.MustCompile(`^(\S+) .*?([0-9a-f]{12,64})`).FindStringSubmatch(text.AsString())
				if found == nil {
					t.Fatalf("release %s is %q", name, text.AsString())
				}
				r.InUse["/opt/weir/"+component+"/current"] = machine.ReleaseDir + "/" + name + "-" + found[1] + "-" + found[2][:12]
			}
			r.Manifests[component] = manifest
			if kind == "Connect" { // the Connectors resource writes its record only during an update
				record := connector.Record{Set: internal.Config(config).ConnectorSet()}.File("stack")
				r.Texts[record.Path] = record.Content
			}
		}
		all = append(all, r)
	}
	return all
}

// recovered writes a recovery result as a stack file, and returns the parsed config and the file's text.
func recovered(t *testing.T, found survey.Recovered, topics []internal.Topic) (internal.Config, string) {
	t.Helper()
	config := found.Config
	var there []kafka.Topic
	for _, topic := range topics {
		there = append(there, kafka.Topic{Name: topic.Name, Partitions: topic.Partitions, ReplicationFactor: topic.ReplicationFactor, Config: topic.Config})
	}
	if config.Kafka != nil {
		config, _ = topicscomponent.With(config, there)
	}
	sections, err := stackfile.Sections(config)
	if err != nil {
		t.Fatal(err)
	}
	text := "config:\n"
	if config.Kafka != nil {
		for _, name := range config.Kafka.Secrets {
			text += "  weir:kafka." + name + ": {secure: \"v1:a\"}\n"
		}
	}
	text += "  weir:cluster:\n    name: " + config.Name + "\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n    machines:\n"
	for _, m := range config.Machines {
		text += fmt.Sprintf("      - {name: %s, address: %q, architecture: %q, rack: %q}\n", m.Name, m.Address, m.Architecture, m.Rack)
	}
	text += string(sections)
	c, err := parse.File(parsetest.Source("test"), []byte(text))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return c, text
}

// inventoryJSON returns a cluster's inventory as JSON, without the SSH connection settings.
func inventoryJSON(t *testing.T, c internal.Config) string {
	t.Helper()
	cluster := catalog.Inventory(c, "/project")
	cluster.Machines = slices.Clone(cluster.Machines)
	for i, m := range cluster.Machines {
		cluster.Machines[i] = inventory.Machine{Name: m.Name, Address: m.Address}
	}
	slices.SortFunc(cluster.Topics, func(a, b inventory.Topic) int { return strings.Compare(a.Name, b.Name) })
	text, err := json.MarshalIndent(cluster, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestRecover_RoundTrip(t *testing.T) {
	files := map[string]string{"preflight cluster": `{"config": {"weir:cluster": ` + declaredCluster + `}}`}
	read := func(name, pattern string) {
		paths, err := filepath.Glob(pattern)
		if err != nil || len(paths) == 0 {
			t.Fatalf("no files %s: %v", pattern, err)
		}
		for _, path := range paths {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			files[name+" "+filepath.Base(path)] = strings.ReplaceAll(string(text), "http: {}", "http: {access: public}") // the default only in containers
		}
	}
	read("test", "parse/testdata/*.yaml")
	read("example", "../../docs/examples/*.yaml")
	pages, err := os.ReadFile("../../docs/stack-file.md")
	if err != nil {
		t.Fatal(err)
	}
	examples := regexp.MustCompile("(?s)```yaml\n(config:.*?)```").FindAllSubmatch(pages, -1)
	if examples == nil {
		t.Fatal("docs/stack-file.md has no example")
	}
	for i, whole := range examples {
		files[fmt.Sprintf("manual example %d", i+1)] = string(whole[1])
	}
	for key, value := range stacktest.Others() {
		files["other "+key] = stacktest.Change(t, threeMachines, map[string]string{key: value})
	}

	files["custom listeners"] = securedMachines
	files["rare keys"] = rareKeys

	root, tried := projectWithJobs(t), 0
	for name, file := range files {
		if _, err := parse.File(parsetest.Source("test"), []byte(file)); err != nil && !strings.HasPrefix(name, "preflight cluster") {
			if !strings.HasPrefix(name, "test ") {
				t.Errorf("%s: %v", name, err)
			}
			continue // skip test files that are invalid on purpose
		}
		tried++
		t.Run(name, func(t *testing.T) { checkRoundTrip(t, root, recoverableCluster(t, file)) })
	}
	if tried < 40 {
		t.Errorf("%d stack files were tried, want all that can be read", tried)
	}
}

// threeMachines is a cluster with default settings and two jobs.
const threeMachines = `config:
  weir:cluster:
    machines: [{name: b, address: 10.0.0.2}, {name: a, address: 10.0.0.1}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    zookeeper: {}
    kafka: {}
    topics: [{name: t, partitions: 3, config: {retention.ms: 1000}}, {name: lone, replicationFactor: 1}]
    jobs:
      - {name: z, kind: popularity, machine: a, topic: t, interval: 3s, http: {port: 9500, access: token}, args: {keep-minutes: 3h, odd: "it's 100% \"$x\""}}
      - {name: b, kind: producer, machine: a, topic: t}
`

const securedMachines = `config:
  weir:kafka.ssl.keystore.password: {secure: "v1:a"}
  weir:kafka.listener.name.broker.scram-sha-512.sasl.jaas.config: {secure: "v1:b"}
  weir:cluster:
    machines: [{name: b, address: 10.0.0.2}, {name: a, address: 10.0.0.1}, {name: c, address: 10.0.0.3}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka:
      mode: kraft
      controllers: {a: 9991, b: 9992, c: 9993}
      listeners:
        - {name: BROKER, port: 9091, protocol: SASL_SSL}
        - {name: INTERNAL, port: 9092, protocol: SSL}
        - {name: CONTROLLER, port: 9193, protocol: SSL}
      secrets: [ssl.keystore.password, listener.name.broker.scram-sha-512.sasl.jaas.config]
      config:
        sasl.mechanism.inter.broker.protocol: SCRAM-SHA-512
        sasl.enabled.mechanisms: SCRAM-SHA-512
        ssl.endpoint.identification.algorithm: ""
        ssl.keystore.location: /etc/ssl/kafka.p12
        ssl.truststore.location: /etc/ssl/ca.crt
      controllerConfig:
        ssl.client.auth: required
`

// certificates matches certificates and the Spark secret, which are regenerated after a stack's state is lost.
var certificates = regexp.MustCompile(`(?s)-[0-9a-f]{8}\.(pem|key)|secret, sha256:[0-9a-f]{64}|authenticate.secret=\[secret [0-9a-f]{8}\]|-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----`)

func withoutCertificates(machines property.Map) string {
	return certificates.ReplaceAllString(fmt.Sprint(machines), "")
}

const tuningLines = "replica.fetch.backoff.ms=50\nreplica.fetch.wait.max.ms=100\n"

func checkRoundTrip(t *testing.T, root, cluster string) {
	before, err := parse.Cluster(internal.Source{Stack: "test", Root: root, Cluster: []byte(cluster)})
	if err != nil {
		t.Fatal(err)
	}
	made := rendered(t, root, cluster)
	found, problems := recovery.Recover(installed(t, before, made), nil)
	if len(problems) > 0 || len(found.Notes) > 0 {
		t.Fatalf("%v\nnotes: %q", problems.Err(), found.Notes)
	}
	found.Config = withUsersOf(found.Config, before)
	after, text := recovered(t, found, before.Topics)
	checkRecoveredKeys(t, before, after)
	brokers := internal.Config(before).Kafka
	adopts := brokers != nil && brokers.Adopt
	clearUnrecoveredKeys(&before)
	if a, b := inventoryJSON(t, before), inventoryJSON(t, after); a != b {
		t.Errorf("it was\n%s\nand would be\n%s\nby\n%s", a, b, text)
	}
	if a, b := internal.Config(before).ConnectorSet(), internal.Config(after).ConnectorSet(); !reflect.DeepEqual(a, b) {
		t.Errorf("the connectors were\n%+v\nand would be\n%+v", a, b)
	}
	again := rendered(t, root, recoverableCluster(t, text))
	for token, machines := range made {
		now := again[token]
		want, got := withoutCertificates(machines), withoutCertificates(now)
		if adopts { // without kafka.adopt, which is not recovered, the brokers also get the default tuning
			want, got = strings.ReplaceAll(want, tuningLines, ""), strings.ReplaceAll(got, tuningLines, "")
		}
		if got != want {
			t.Errorf("%s would be another, by\n%s\nit was  %v\nand would be %v", token, text, machines, now)
		}
	}
	if len(again) != len(made) {
		t.Errorf("%d resources became %d", len(made), len(again))
	}
}

// withUsersOf returns c with the users that a cluster deployed from running would have.
func withUsersOf(c, running internal.Config) internal.Config {
	var rules []access.Rule
	var quotas []access.Limits
	passwords := map[string][]string{}
	for _, u := range catalog.Inventory(running, "/project").Users {
		quotas = append(quotas, access.Limits{User: u.KafkaName(), Quotas: running.Users[u.Name].Quotas})
		if u.Password {
			passwords[u.Name] = access.Mechanisms()
		}
		for _, a := range u.ACLs {
			rules = append(rules, access.Rule{Principal: access.Principal(u.KafkaName()), ACL: a})
		}
	}
	return users.WithQuotas(users.With(c, rules, passwords), quotas)
}

// three returns the files that ops up would leave on the machines of threeMachines, and its config.
func three(t *testing.T) ([]survey.Remains, internal.Config) {
	t.Helper()
	root, cluster := projectWithJobs(t), recoverableCluster(t, threeMachines)
	config, err := parse.Cluster(internal.Source{Stack: "test", Root: root, Cluster: []byte(cluster)})
	if err != nil {
		t.Fatal(err)
	}
	return installed(t, config, rendered(t, root, cluster)), config // in the order c, a, b
}

// rename changes the cluster and machine names in a machine's manifests.
func rename(m survey.Remains, cluster, name string) {
	for component, manifest := range m.Manifests {
		manifest.Cluster, manifest.Machine = cluster, name
		m.Manifests[component] = manifest
	}
}

func TestRecover_ReportsProblemsByMachine(t *testing.T) {
	for _, c := range []struct {
		name, want string
		change     func(all []survey.Remains) ([]survey.Remains, []internal.Machine)
	}{
		{"machine not specified", "10.0.0.3 is also part of the cluster (ZooKeeper member 3, broker) but was not specified", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			return all[1:], nil
		}},
		{"machines of two clusters", `c in cluster "other"; a, b in cluster "test"; specify the machines of one cluster only`, func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			rename(all[0], "other", "c")
			return all, nil
		}},
		{"machine without manifests", "10.0.0.3: no weir manifests found in /var/lib/weir/manifest", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			all[0].Manifests = nil
			return all, nil
		}},
		{"one machine under two addresses", "10.0.0.9: is the same machine (c) as 10.0.0.3", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			again := all[0]
			again.Address = "10.0.0.9"
			return append(all, again), nil
		}},
		{"wrong machine name", "d: the machine's manifests record its name as c", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			all[0].Name = "d"
			return all, nil
		}},
		{"machine name not recorded", "the machine name is not recorded in its manifests; specify it with --machine NAME=10.0.0.3", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			rename(all[0], "test", "")
			return all, nil
		}},
		{"corrupt manifest", "manifest /var/lib/weir/manifest/kafka.json is corrupt (was edited manually)", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			all[0].Damaged = map[string]machine.Damage{"kafka": {Reason: "was edited manually"}}
			return all, nil
		}},
		{"missing file", "c: /etc/weir/kafka/server.properties is not in the format that weir generates", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			delete(all[0].Texts, "/etc/weir/kafka/server.properties")
			return all, nil
		}},
		{"lost machine is reachable", "c: was passed to --lost but is reachable at 10.0.0.3", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			return all, []internal.Machine{{Name: "c", Address: "10.0.0.3"}}
		}},
		{"lost machine is not in the cluster", "d: was passed to --lost, but no server in the cluster refers to 10.0.0.4", func(all []survey.Remains) ([]survey.Remains, []internal.Machine) {
			return all, []internal.Machine{{Name: "d", Address: "10.0.0.4"}}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			all, _ := three(t)
			found, problems := recovery.Recover(c.change(all))
			if problems == nil || !strings.Contains(problems.Err().Error(), c.want) {
				t.Errorf("got %v (%+v), want a problem that says %q", problems.Err(), found, c.want)
			}
		})
	}
}

func TestRecover_LostMachineKeepsPositionAndIDs(t *testing.T) {
	all, before := three(t)
	found, problems := recovery.Recover(all[1:], []internal.Machine{{Name: "new", Address: "10.0.0.3"}})
	if len(problems) > 0 {
		t.Fatal(problems.Err())
	}
	kafkacomponent.AssignLostBrokerIDs(&found, cluster.View{Partitions: []cluster.Partition{
		{Topic: "t", Replicas: []int32{0, 2}}, {Topic: "t", ID: 1, Replicas: []int32{1, 0}},
	}})
	after, text := recovered(t, found, before.Topics)
	if want := []string{"b", "a", "new"}; !slices.Equal(names(after), want) {
		t.Errorf("the machines are %v, want %v", names(after), want)
	}
	if after.ZooKeeper.Members["new"] != 3 || after.Kafka.Brokers["new"] != 2 || strings.Contains(text, "members") || strings.Contains(text, "brokers") {
		t.Errorf("want the ids of before, by default, got\n%s", text)
	}
	if len(found.Notes) != 1 || !strings.Contains(found.Notes[0], "lost machine new was broker 2") {
		t.Errorf("the notes are %q", found.Notes)
	}
}

func TestRecover_KeepsSparkIfAllWorkersAreLost(t *testing.T) {
	const withSpark = "    spark: {workers: [c], checkpointDir: /shared}\n    jobs:\n      - {name: s, kind: spark, machine: a, topic: t}\n"
	root, declared := projectWithJobs(t), recoverableCluster(t, strings.Replace(threeMachines, "    jobs:\n", withSpark, 1))
	before, err := parse.Cluster(internal.Source{Stack: "test", Root: root, Cluster: []byte(declared)})
	if err != nil {
		t.Fatal(err)
	}
	all := installed(t, before, rendered(t, root, declared)) // in the order c, a, b
	found, problems := recovery.Recover(all[1:], []internal.Machine{{Name: "c", Address: "10.0.0.3"}})
	if len(problems) > 0 {
		t.Fatal(problems.Err())
	}
	if !strings.Contains(strings.Join(found.Notes, "\n"), "none of these machines runs a Spark worker") {
		t.Errorf("got the notes %q, want one about the missing workers", found.Notes)
	}
	kafkacomponent.AssignLostBrokerIDs(&found, cluster.View{Partitions: []cluster.Partition{
		{Topic: "t", Replicas: []int32{0, 1, 2}},
	}})
	if after, text := recovered(t, found, before.Topics); after.Spark == nil || after.Spark.Master != "b" || len(after.Jobs) != 3 {
		t.Errorf("want the master on b and three jobs, got\n%s", text)
	}
}

func names(c internal.Config) []string {
	var all []string
	for _, m := range c.Machines {
		all = append(all, m.Name)
	}
	return all
}

// After an interrupted change, the machines reflect two different declarations.
func TestRecover_UsesMajorityValueAndNotesConflict(t *testing.T) {
	all, before := three(t)
	const file = "/etc/weir/kafka/server.properties"
	all[2].Texts[file] = strings.Replace(all[2].Texts[file], "log.retention.hours=168", "log.retention.hours=9", 1)
	found, problems := recovery.Recover(all, nil)
	if len(problems) > 0 {
		t.Fatal(problems.Err())
	}
	if after, text := recovered(t, found, before.Topics); len(after.Kafka.Config) > 0 {
		t.Errorf("want what two of three have, got\n%s", text)
	}
	if len(found.Notes) != 1 || !strings.Contains(found.Notes[0], `kafka.config["log.retention.hours"] after an interrupted change: (unset) on c, a and 9 on b`) {
		t.Errorf("the notes are %q", found.Notes)
	}
}

func TestRecover_OmitsSecrets(t *testing.T) {
	root := projectWithJobs(t)
	file := stacktest.Change(t, threeMachines, map[string]string{"Kafka.config": `{ssl.keystore.password: hidden1, log.retention.hours: 9}`})
	file = strings.Replace(file, "keep-minutes: 3h", "store: postgres://fams:hidden2@db/pages", 1)
	cluster := recoverableCluster(t, file)
	config, err := parse.Cluster(internal.Source{Stack: "test", Root: root, Cluster: []byte(cluster)})
	if err != nil {
		t.Fatal(err)
	}
	found, problems := recovery.Recover(installed(t, config, rendered(t, root, cluster)), nil)
	if len(problems) > 0 {
		t.Fatal(problems.Err())
	}
	after, text := recovered(t, found, config.Topics)
	if strings.Contains(text+strings.Join(found.Notes, ""), "hidden") {
		t.Errorf("a secret is written:\n%s\n%q", text, found.Notes)
	}
	if len(found.Notes) != 2 || after.Jobs[0].Args["store"] != "postgres://fams@db/pages" || after.Kafka.Config["log.retention.hours"] != "9" {
		t.Errorf("want two notes and the rest as it was, got %q and\n%s", found.Notes, text)
	}
}
