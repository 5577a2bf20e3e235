package e2e

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
)

func testUp_SecondRunChangesNothing(t *testing.T) {
	p := cluster(t)
	p.mustOps(t, 0, "verify", "--slow", busyHost)
	r := p.mustOps(t, 0, "up", "--no-verify")
	wantAll(t, r.stdout, "no changes, checked in", "popular pages       "+pageAddress+"\n")
	// With -Xshare:on, Java fails if the class data sharing archive does not match. The machines share the
	// cache directory, so only one of them builds the archive, after up returns.
	const classes = `java -Xshare:on -XX:SharedArchiveFile=/var/cache/weir/kafka-3.9.2.jsa -cp "$(readlink -f /opt/weir/kafka/current)/libs/*" -version`
	for _, m := range []string{"weir-1", "weir-2", "weir-3"} {
		eventuallyWithin(t, 5*time.Minute, "an archive of classes on "+m, func() bool {
			_, err := machine(m).Exec(t.Context(), "sh", "-c", classes)
			return err == nil
		})
	}
}

// report holds the documented fields of `ops verify -o json`.
type report struct {
	Healthy bool `json:"healthy"`
	Checks  []struct {
		Name     string `json:"name"`
		Outcome  string `json:"outcome"`
		Findings []struct {
			Machine  string `json:"machine"`
			Found    string `json:"found"`
			Expected string `json:"expected"`
			Next     string `json:"next"`
		} `json:"findings"`
	} `json:"checks"`
}

func testStoppedBroker_ReportedByVerifyAndStartedByUp(t *testing.T) {
	p := cluster(t)
	inside(t, "weir-2", "systemctl", "stop", "weir-kafka.service")
	r := p.mustOps(t, 10, "verify", "-o", "json")
	var got report
	if err := json.Unmarshal([]byte(r.stdout), &got); err != nil {
		t.Fatalf("verify -o json: %v\n%s", err, r.stdout)
	}
	named := false
	for _, c := range got.Checks {
		for _, f := range c.Findings {
			if c.Name == "machines" && f.Machine == "weir-2" && strings.Contains(f.Found, "weir-kafka.service") {
				named = f.Expected != "" && f.Next != ""
			}
		}
	}
	if got.Healthy || !named {
		t.Errorf("got this report, want a finding of the check machines for weir-kafka.service on weir-2, with expected and next:\n%s", r.stdout)
	}
	r = p.mustOps(t, 0, "up")
	if strings.Contains(r.stdout, "no changes, checked in") {
		t.Errorf("got no changes, want ops up to start the broker:\n%s", r.all())
	}
}

func testManualChange_ShownByPreviewAndRevertedByUp(t *testing.T) {
	p := cluster(t)
	const file = "/etc/weir/kafka/server.properties"
	pid := mainPID(t, "weir-1", "weir-kafka.service")
	inside(t, "weir-3", "sh", "-c", "echo log.retention.hours=1 >>"+file)
	r := p.mustOps(t, 0, "preview")
	wantAll(t, r.stdout, "weir-3", file, "log.retention.hours=1")
	p.mustOps(t, 0, "up")
	if out := inside(t, "weir-3", "cat", file); strings.Contains(out, "log.retention.hours=1\n") {
		t.Errorf("got this file, want the manual change reverted:\n%s", out)
	}
	if now := mainPID(t, "weir-1", "weir-kafka.service"); now != pid {
		t.Errorf("broker on weir-1: got PID %s, want %s, because only weir-3 changed", now, pid)
	}
}

func testKafkaTools_AcceptLegacyFlagsFromArticle(t *testing.T) {
	cluster(t)
	const bin = "/opt/weir/kafka/current/bin/"
	out := inside(t, "weir-1", bin+"kafka-topics.sh", "--create", "--zookeeper", "172.30.78.11:2181,172.30.78.12:2181,172.30.78.13:2181",
		"--replication-factor", "3", "--partition", "3", "--topic", "the-articles-way")
	wantAll(t, out, "--bootstrap-server", "--partitions", "Created topic the-articles-way")
	inside(t, "weir-1", "sh", "-c", "echo hello from weir-1 | "+bin+"kafka-console-producer.sh --broker-list 172.30.78.11:9092 --topic the-articles-way")
	out = inside(t, "weir-2", bin+"kafka-console-consumer.sh", "--zookeeper", "172.30.78.12:2181",
		"--from-beginning", "--topic", "the-articles-way", "--max-messages", "1", "--timeout-ms", "60000")
	wantAll(t, out, "hello from weir-1")
	inside(t, "weir-3", bin+"kafka-topics.sh", "--delete", "--bootstrap-server", "172.30.78.13:9092", "--topic", "the-articles-way")
}

// This runs Kafka's tool directly, bypassing the compatibility wrappers that weir installs in bin.
func testKafkaTools_UpstreamRejectsAbbreviatedFlag(t *testing.T) {
	cluster(t)
	out := inside(t, "weir-1", "sh", "-c", tools+"kafka-run-class.sh org.apache.kafka.tools.TopicCommand --create --bootstrap-server "+brokers[0]+
		" --replication-factor 3 --partition 3 --topic abbreviated 2>&1 || true")
	wantAll(t, out, "partition is not a recognized option")
}

func testCalculator_CountsExactlyOnceAcrossKills(t *testing.T) {
	p := cluster(t)
	for kill := range 5 {
		inside(t, "weir-2", "systemctl", "kill", "--signal", "KILL", "weir-job-popularity.service")
		if kill > 0 { // systemd's automatic restart was verified in the first iteration; skip the delay
			inside(t, "weir-2", "systemctl", "start", "weir-job-popularity.service")
		}
		eventually(t, "the calculator runs again", func() bool {
			return strings.TrimSpace(inside(t, "weir-2", "sh", "-c", "systemctl is-active weir-job-popularity.service || true")) == "active"
		})
	}
	p.mustOps(t, 0, "verify", "--only", "jobs")
}

func testStatus_ReportsLeadersAndServices(t *testing.T) {
	p := cluster(t)
	var r result
	eventually(t, "the calculator, which was killed five times, counts as running", func() bool {
		var err error
		r, err = p.ops(t.Context(), "status")
		return err == nil && r.code == 0
	})
	wantAll(t, r.stdout, "leader", "controller", "user-behavior-topic", "weir-job-producer.service", "3.9.2")
	r = p.mustOps(t, 0, "status", "-o", "json")
	if !json.Valid([]byte(r.stdout)) {
		t.Errorf("got this output, want JSON:\n%s", r.stdout)
	}
}
