package review_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/parse/parsetest"
	"weir/infra/stack/review"
	"weir/infra/stack/stacktest"
)

const reviewed = `encryptionsalt: v1:salt
config:
  weir:password.shop: {secure: v1:one}
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}, {name: b, address: 10.0.0.2}, {name: c, address: 10.0.0.3}, {name: d, address: 10.0.0.4}]
    ssh: {config: ssh_config}
    kafka:
      mode: kraft
      version: 4.4.0
      tls: {authority: ca.pem, sign: sh sign.sh}
      security: {}
      overrides: [{machines: [a], heap: 2g}, {machines: [b], config: {log.retention.hours: 500}}]
      config: {log.retention.hours: 100, num.io.threads: 8}
    connect: {machines: [a], connectors: [{name: sink, class: example.Sink, config: {topics: orders}}]}
    topics:
      - {name: orders, partitions: 6, config: {retention.ms: 1000000, cleanup.policy: delete}}
      - {name: scratch, deleteData: true}
      - {name: audit}
    users:
      shop: {write: [orders], groups: [g1, g2]}
      report: {acls: [{deny: [Read], topics: [audit]}]}
    jobs:
      - {name: first, kind: producer, machine: a, topic: orders}
      - {name: second, kind: producer, machine: a, topic: orders}
`

func revision(t *testing.T, file string) review.Revision {
	t.Helper()
	return review.Revision{Config: parsetest.Offline(t, file), File: []byte(file)}
}

// outline returns a line for each difference with its effect and risks, and for each interrupted service.
func outline(s review.Summary) (lines []string) {
	for _, d := range s.Differences {
		line := fmt.Sprintf("%s %s: %s", d.Action, d.Key, d.Effect)
		for i, set := range []bool{d.Restarts, d.Data, d.Access} {
			if set {
				line += []string{" restarts", " data", " access"}[i]
			}
		}
		lines = append(lines, line)
	}
	for _, v := range s.Services {
		lines = append(lines, fmt.Sprintf("%s %s on %s", v.Action, v.Unit, strings.Join(v.Machines, " ")))
	}
	return lines
}

func TestCompare(t *testing.T) {
	const allBrokers = "restart weir-kafka.service on a b c d"
	before := revision(t, reviewed)
	for _, c := range []struct {
		name, old, new string
		// want lists the whole outline, unless its last line is "...".
		want []string
	}{
		{"comment", "    topics:\n", "    topics: # all\n", nil},
		{"order of topics", "      - {name: scratch, deleteData: true}\n      - {name: audit}\n", "      - {name: audit}\n      - {name: scratch, deleteData: true}\n", nil},
		{"order of groups", "[g1, g2]", "[g2, g1]", nil},
		{"explicit defaults", "      mode: kraft\n", "      mode: kraft\n      dataDir: /var/lib/weir/kafka\n      receipt: true\n      port: 9092\n", nil},

		{"lower retention", "ms: 1000000", "ms: 999999", []string{"change topics[orders].config.retention.ms: live data"}},
		{"higher retention", "ms: 1000000", "ms: 1000001", []string{"change topics[orders].config.retention.ms: live"}},
		{"unlimited retention", "ms: 1000000", "ms: -1", []string{"change topics[orders].config.retention.ms: live"}},
		{"unset retention", "retention.ms: 1000000, ", "", []string{"change topics[orders].config.retention.ms: live data"}},
		{"new size limit", "{name: audit}", "{name: audit, config: {retention.bytes: 1000000000}}", []string{"change topics[audit].config.retention.bytes: live data"}},
		{"new unlimited size", "{name: audit}", "{name: audit, config: {retention.bytes: -1}}", []string{"change topics[audit].config.retention.bytes: live"}},
		{"shorter offset retention", "threads: 8", "threads: 8, offsets.retention.minutes: 60", []string{"change kafka.config.offsets.retention.minutes: rolls restarts data", allBrokers}},
		{"longer offset retention", "threads: 8", "threads: 8, offsets.retention.minutes: 20000", []string{"change kafka.config.offsets.retention.minutes: rolls restarts", allBrokers}},
		{"cleanup policy", "policy: delete", `policy: "compact,delete"`, []string{"change topics[orders].config.cleanup.policy: live data"}},
		{"removed topic", "      - {name: audit}\n", "", []string{"remove topics[audit]: live data"}},
		{"renamed topic", "name: scratch", "name: scratch2", []string{"remove topics[scratch]: live data", "add topics[scratch2]: live data"}},
		{"deleteData on", "{name: audit}", "{name: audit, deleteData: true}", []string{"change topics[audit].deleteData: live data"}},
		{"deleteData off", ", deleteData: true", "", []string{"change topics[scratch].deleteData: live"}},
		{"fewer replicas", "{name: audit}", "{name: audit, replicationFactor: 2}", []string{"change topics[audit].replicationFactor: live data"}},
		{"more partitions", "partitions: 6", "partitions: 7", []string{"change topics[orders].partitions: live"}},
		{"fewer partitions", "partitions: 6", "partitions: 5", []string{"change topics[orders].partitions: refused"}},

		{"dynamic setting", "threads: 8", "threads: 9", []string{"change kafka.config.num.io.threads: live"}},
		{"static setting", "threads: 8", "threads: 8, queued.max.requests: 9", []string{"change kafka.config.queued.max.requests: rolls restarts", allBrokers}},
		{"plugin's setting", "threads: 8", "threads: 8, audit.threads: 2", []string{"change kafka.config.audit.threads: rolls restarts data access", allBrokers}},
		{"plugin's retention", "threads: 8", "threads: 8, audit.retention.ms: 2", []string{"change kafka.config.audit.retention.ms: rolls restarts data access", allBrokers}},
		{"unclassified setting", "threads: 8", "threads: 8, kafka.metrics.reporters: a.B", []string{"change kafka.config.kafka.metrics.reporters: rolls restarts data access", allBrokers}},
		{"plugin's setting in a new override", "overrides: [", "overrides: [{machines: [c], config: {audit.url: x}}, ", []string{"add kafka.overrides[c]: rolls restarts data access", "restart weir-kafka.service on c"}},
		{"heap in a new override", "overrides: [", "overrides: [{machines: [c], heap: 1g}, ", []string{"add kafka.overrides[c]: rolls restarts", "restart weir-kafka.service on c"}},
		{"compression", "{name: audit}", "{name: audit, config: {compression.type: zstd}}", []string{"change topics[audit].config.compression.type: live"}},
		{"default retention", "hours: 100", "hours: 1", []string{"change kafka.config.log.retention.hours: rolls restarts data", "restart weir-kafka.service on a c d"}},
		{"heap of one broker", "heap: 2g", "heap: 3g", []string{"change kafka.overrides[a].heap: rolls restarts", "restart weir-kafka.service on a"}},
		{"retention of one broker", ", {machines: [b], config: {log.retention.hours: 500}}", "", []string{"remove kafka.overrides[b]: rolls restarts data", "restart weir-kafka.service on b"}},
		{"data directory", "      mode: kraft\n", "      mode: kraft\n      dataDir: /srv/kafka\n", []string{"change kafka.dataDir: rolls restarts data", allBrokers}},
		{"version", "4.4.0", "3.9.2", []string{"change kafka.version: steps restarts access", "restart weir-connect.service on a", allBrokers}},
		{"removed machine", ", {name: d, address: 10.0.0.4}", "", []string{"remove machines[d]: steps restarts data access", "remove kafka.brokers.d: steps restarts data", "stop weir-kafka.service on d", "..."}},
		{"renumbered broker", "{name: c, address: 10.0.0.3}, ", "", []string{"remove machines[c]: steps restarts data access", "change kafka.brokers.d: refused", "..."}},

		{"granted ACL", "[g1, g2]", "[g1, g2, g3]", []string{"add ACLs of shop: live access", "..."}},
		{"removed denial", "topics: [audit]", "topics: [scratch]", []string{"remove ACLs of report: live access", "add ACLs of report: live access"}},
		{"removed user", "      report: {acls: [{deny: [Read], topics: [audit]}]}\n", "", []string{"remove users.report: live access", "remove ACLs of report: live access"}},
		{"authentication", "report: {", "report: {authentication: mtls, ", []string{"change users.report.authentication: live access"}},
		{"password", "v1:one", "v1:two", []string{"change weir:password.shop: live access"}},
		{"sign command", "sh sign.sh", "sh other.sh", []string{"change kafka.tls.sign: live access"}},
		{"SSH configuration", "config: ssh_config", "config: other", []string{"change ssh.config: live access"}},
		{"secrets provider", "encryptionsalt: v1:salt", "secretsprovider: other", []string{"remove encryptionsalt: live access", "add secretsprovider: live access"}},
		{"Pulumi environment", "config:\n", "environment: [other]\nconfig:\n", []string{"add environment: unknown restarts data access"}},

		{"connector's topics", "{topics: orders}", "{topics: audit}", []string{"change connect.connectors[sink].config.topics: live restarts data access", "add ACLs of job-connect: live access", "..."}},
		{"connector with a secret", "connectors: [", "connectors: [{name: new, class: example.Sink, config: {topics: orders}, secrets: {pw: db}}, ", []string{"add connect.connectors[new]: live data access", "..."}},
		{"public page", "    jobs:\n", "    jobs:\n      - {name: top, kind: popularity, machine: a, topic: orders, http: {access: public}}\n", []string{"add jobs[top]: live access", "..."}},
		{"worker setting", "connect: {", "connect: {config: {offset.flush.interval.ms: 100}, ", []string{"change connect.config.offset.flush.interval.ms: rolls restarts data access", "restart weir-connect.service on a"}},
		{"job's flags", "{name: first,", "{name: first, interval: 1s,", []string{"change jobs[first].interval: live restarts"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			if !strings.Contains(reviewed, c.old) {
				t.Fatalf("the file does not contain %q", c.old)
			}
			got := outline(review.Compare(before, revision(t, strings.Replace(reviewed, c.old, c.new, 1)), nil))
			missing := slices.ContainsFunc(c.want, func(line string) bool { return line != "..." && !slices.Contains(got, line) })
			if missing || !slices.Contains(c.want, "...") && len(got) != len(c.want) {
				t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(c.want, "\n"))
			}
		})
	}
}

func TestCompare_ReportsTheFilesThatARunUses(t *testing.T) {
	same := revision(t, reviewed)
	got := outline(review.Compare(same, same, []string{"Pulumi.other.yaml", "Pulumi.yaml", "README.md", "ca.pem", "locks/kafka-4.4.1.yaml", "sign.sh", "ssh_config"}))
	const unknown = ": unknown restarts data access"
	want := []string{"change Pulumi.yaml" + unknown, "change ca.pem" + unknown, "change locks/kafka-4.4.1.yaml: rolls restarts access", "change sign.sh" + unknown, "change ssh_config" + unknown}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCompare_FindsNamedFilesAnywhere(t *testing.T) {
	for _, c := range []struct {
		sign, touched string
		want          bool
	}{
		{"sh ../tools/sign.sh", "../tools/sign.sh", true},
		{"cd .. && sh sign.sh|cat", "../sign.sh", true},
		{`sh "$(git rev-parse --show-toplevel)/tools/sign.sh"`, "../tools/sign.sh", true},
		{"signer --profile=../profile.json", "../profile.json", true},
		{"make -C ../tools", "../tools/rules/Makefile", true},
		{"sh ../submodule/sign.sh", "../submodule", true},
		{"sh link.sh", "../target.sh", true},
		{`sh "scripts/sign csr.sh"`, "scripts/sign csr.sh", true},
		{`sh sign\ csr.sh`, "sign csr.sh", true},
		{`sh "sign csr.sh"`, "sign other.sh", false},
		{"sh scripts/s*.sh", "scripts/sign.sh", true},
		{"sh sign.sh", "weir-stack", true},
		{"sh sign.sh", "Pulumi.json", true},
		{"sh ../tools/sign.sh", "../tools/other.sh", false},
		{"cd .. && . ./sign.sh", "../README.md", false},
		{"sh sign.sh", "../orders/main.go", false}, // named like a topic
		{"sh sign.sh", "../Pulumi.yaml", false},
	} {
		same := revision(t, strings.Replace(reviewed, "sh sign.sh", "'"+c.sign+"'", 1))
		repository := t.TempDir()
		same.Config.Root = filepath.Join(repository, "project")
		if err := errors.Join(os.Mkdir(same.Config.Root, 0o755), os.WriteFile(filepath.Join(repository, "target.sh"), nil, 0o644),
			os.Symlink("../target.sh", filepath.Join(same.Config.Root, "link.sh"))); err != nil {
			t.Fatal(err)
		}
		if got := outline(review.Compare(same, same, []string{c.touched})); (len(got) > 0) != c.want {
			t.Errorf("%s, after a change of %s: got %q, want a difference: %t", c.sign, c.touched, got, c.want)
		}
	}
}

func TestCompare_ListsWithTheSameText(t *testing.T) {
	before, after := revision(t, reviewed), revision(t, reviewed)
	before.Config.Jobs[0].Arguments, after.Config.Jobs[0].Arguments = []string{"a", "b"}, []string{"a, b"}
	if got, want := outline(review.Compare(before, after, nil)), []string{"change jobs[first].arguments: live restarts data access"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Without authentication, every user loses its ACLs, which must not read as if access were only revoked.
func TestCompare_RemovingSecurityAdmitsEveryone(t *testing.T) {
	file := strings.Replace(parsetest.ThreeServers, "    zookeeper: {}\n    kafka: {}", "    kafka: {mode: kraft, version: 4.4.0, tls: {}, security: {}}", 1)
	s := review.Compare(revision(t, file), revision(t, strings.Replace(file, ", security: {}", "", 1)), nil)
	if len(s.Differences) != 1 || !s.Differences[0].Access || !strings.Contains(s.Differences[0].Note, "anyone who can reach a broker") {
		t.Errorf("got %+v", s)
	}
}

func TestCompare_HidesCredentials(t *testing.T) {
	for _, edit := range [][2]string{
		{"{topics: orders}", "{topics: orders, db.pw.key: hunter2}"},
		{"connectors: [", "connectors: [{name: other, class: example.Sink, config: {topics: orders, api.key: hunter2}}, "},
		{"{topics: orders}", "{topics: orders, db.pwd: hunter2}"},
		{"{topics: orders}", `{topics: orders, url: "postgres://shop:hunter2@db/shop"}`},
		{"{topics: orders}", `{topics: orders, url: "jdbc:sqlserver://db;user=shop;password=hunter2"}`},
		{"{topics: orders}", `{topics: orders, login: 'Module required password="a hunter2";'}`},
		{"{topics: orders}", `{topics: orders, headers: "Authorization: Bearer hunter2"}`},
		{"{topics: orders}", `{topics: orders, pem: "-----BEGIN PRIVATE KEY-----\nhunter2\n-----END PRIVATE KEY-----"}`},
		{"heap: 2g", "jvmOptions: -Dstore.secretKey=hunter2"},
		{"sh sign.sh", "sh sign.sh --token hunter2"},
		{"v1:one", "v1:hunter2"},
	} {
		s := review.Compare(revision(t, reviewed), revision(t, strings.Replace(reviewed, edit[0], edit[1], 1)), nil)
		if text := fmt.Sprint(s); len(s.Differences) == 0 || strings.Contains(text, "hunter2") {
			t.Errorf("%s: got %s", edit[1], text)
		}
	}
}

// Each server setting is reported with the effect in the reference, and no restart of a service is unexplained.
func TestCompare_AgreesWithTheReference(t *testing.T) {
	before := revision(t, parsetest.ThreeServers)
	for key, value := range stacktest.Others() {
		after := revision(t, stacktest.Change(t, parsetest.ThreeServers, map[string]string{key: value}))
		s := review.Compare(before, after, nil)
		want := catalog.Changes()[key].How
		if key == "Kafka.version" {
			want = config.Refused
		}
		if len(s.Differences) == 0 || s.Differences[0].Effect != want ||
			(want == config.Live && len(s.Services) > 0) || (want == config.Rolls && len(s.Services) == 0) {
			t.Errorf("%s: got %q, want the effect %s", key, outline(s), want)
		}
	}
}

func TestCompare_FirstSaltIsNoChange(t *testing.T) {
	salted := func(salt string) review.Revision {
		return revision(t, "encryptionsalt: "+salt+"\n"+parsetest.ThreeServers)
	}
	if s := review.Compare(revision(t, parsetest.ThreeServers), salted("v1:one"), nil); len(s.Differences) > 0 {
		t.Errorf("adding the salt: got %q, want no difference", outline(s))
	}
	if got := outline(review.Compare(salted("v1:one"), salted("v1:two"), nil)); !slices.Equal(got, []string{"change encryptionsalt: live access"}) {
		t.Errorf("replacing the salt: got %q, want an access change", got)
	}
}

func TestCompare_ShowsPacingOfRestart(t *testing.T) {
	const file = `config:
  weir:cluster:
    machines: [{name: a, address: 10.0.0.1}]
    ssh: {agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft, heap: 1g, minHealthySeconds: 30, afterRestart: cd hooks && ./undrain}
`
	before := revision(t, file)
	s := review.Compare(before, revision(t, strings.Replace(file, "1g", "2g", 1)), []string{"hooks/undrain"})
	want := []string{"before each  wait until the cluster has stayed healthy for 30 s", "after each   run on this host: cd hooks && ./undrain"}
	if len(s.Services) != 1 || !slices.Equal(s.Services[0].Pacing, want) {
		t.Errorf("got the services %+v, want one with %q", s.Services, want)
	}
	if !slices.ContainsFunc(s.Differences, func(d review.Difference) bool { return d.Key == "hooks/undrain" && d.NeedsReview() }) {
		t.Errorf("the edited script needs no review: %+v", s.Differences)
	}
}

func TestStreams_ReviewListsACLs(t *testing.T) {
	got := outline(review.Compare(revision(t, parsetest.SecuredFile+"    users: {a: {}}\n"), revision(t, parsetest.SecuredFile+"    users: {a: {streams: [app]}}\n"), nil))
	if len(got) != 7 || len(slices.Compact(got)) != 1 || !strings.HasSuffix(got[0], "ACLs of a: live access") {
		t.Errorf("got %q, want seven ACLs", got)
	}
}
