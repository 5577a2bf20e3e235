//go:build soak

package e2e

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/fetch"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/snapshotlog"
	"weir/jobs/popularity/store/postgres/postgrestest"
	"weir/testenv"
	"weir/testenv/child"
)

const siteNet = "172.30.231."

// site is the default stack without the simulated producer.
type site struct {
	project
	client sarama.Client
	// sent holds the sender's own totals.
	sent map[string]behavior.Sums
}

func newSite(t *testing.T) *site {
	s := &site{project: newProject(t, "jobs-site").withContainers(t, "weir-", 3), sent: map[string]behavior.Sums{}}
	example, err := os.ReadFile("../../docs/examples/Pulumi.local.yaml")
	if err != nil {
		t.Fatal(err)
	}
	s.apply(t, 0, strings.NewReplacer(
		"172.30.77.", siteNet, "    machines:", "    containers: {subnet: "+siteNet+"0/24}\n    machines:",
		"      - {name: producer", "      # {name: producer", "replicationFactor: 3}", "replicationFactor: 3, config: {retention.ms: -1}}",
		"http: {}", `http: {}, args: {page-link: "https://forum.example{path}", hide: "/admin/* /login"}`,
	).Replace(string(example)))
	config := sarama.NewConfig()
	config.Producer.RequiredAcks, config.Producer.Return.Successes = sarama.WaitForAll, true
	config.Producer.Idempotent, config.Net.MaxOpenRequests = true, 1
	if s.client, err = sarama.NewClient([]string{siteNet + "11:9092"}, config); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.client.Close() })
	return s
}

func (s *site) run(t *testing.T, code int, command string) string {
	t.Helper()
	return s.mustOps(t, code, strings.Fields(command)...).all()
}

func (s *site) awaitVerify(t *testing.T, text string) {
	t.Helper()
	s.awaitOps(t, 0, text, "verify", "--only", "jobs")
}

func (s *site) produce(t *testing.T, format, lines string) {
	t.Helper()
	cmd := s.command(t.Context(), "console", "producer", behaviorTopic, "-f", format)
	cmd.Stdin = strings.NewReader(lines)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("got %v and %s, want all records sent", err, out)
	}
}

func (s *site) note(page string, clicks, stayNano, like int64) {
	sums := s.sent[page]
	sums.Count(behavior.Message{Clicks: clicks, StayNano: stayNano, Like: like})
	s.sent[page] = sums
}

// visit sends visits that end in a line feed.
func (s *site) visit(t *testing.T, visits, pages int64, at time.Time) {
	t.Helper()
	var lines strings.Builder
	for i := range visits {
		page := fmt.Sprint("/thread/", i%pages)
		s.note(page, i%5, i%10*1e8, i%3-1)
		fmt.Fprintf(&lines, `{"value":"%s|%d|0.%d|%d\n","time":%d}`+"\n", page, i%5, i%10, i%3-1, at.UnixMilli())
	}
	s.produce(t, "json", lines.String())
}

func (s *site) log() snapshotlog.Log {
	return snapshotlog.Log{Client: s.client, Topic: behaviorTopic + ".popularity"}
}

// awaitTotals waits until a reader of the snapshot topic gets the sender's totals.
func (s *site) awaitTotals(t *testing.T) {
	t.Helper()
	eventually(t, "the published totals equal the sender's", func() bool {
		var view snapshot.View
		_, err := s.log().Read(t.Context(), nil, func(r *fetch.Record) {
			m, _ := snapshot.Decode(r.Key, r.Value) // an invalid record leaves the snapshot incomplete
			view.Add(m)
		})
		got := map[string]behavior.Sums{}
		for partition := range int32(3) {
			one, complete := view.Snapshot(partition)
			if !complete {
				return false
			}
			for page, sums := range one.Pages {
				err = errors.Join(err, sums.Add(got[page]))
				got[page] = sums
			}
		}
		return err == nil && maps.Equal(got, s.sent)
	})
}

// expire deletes all visits from the topic, as retention would.
func (s *site) expire(t *testing.T) {
	t.Helper()
	admin, err := sarama.NewClusterAdminFromClient(s.client)
	if err != nil {
		t.Fatal(err)
	}
	eventually(t, "the visits are deleted", func() bool {
		return s.client.RefreshMetadata() == nil && admin.DeleteRecords(behaviorTopic, map[int32]int64{0: -1, 1: -1, 2: -1}) == nil
	})
}

// suspendWhilePublishing lets the suspended calculator run in short steps, until it has published pages without their marker.
func (s *site) suspendWhilePublishing(t *testing.T, m testenv.Machine) {
	t.Helper()
	from, err := s.log().Ends(t.Context())
	last := ""
	for deadline := time.Now().Add(awaitTimeout); !strings.Contains(last, "/"); {
		if err != nil || time.Now().After(deadline) {
			t.Fatalf("got %v and the last key %q, want an unfinished publication", err, last)
		}
		on(t, m, "pid=$(systemctl show --value -p MainPID "+popularityUnit+"); kill -CONT $pid; sleep 0.05; kill -STOP $pid")
		from, err = s.log().Read(t.Context(), from, func(r *fetch.Record) {
			if string(r.Key) != snapshot.TopKey {
				last = string(r.Key)
			}
		})
	}
}

func TestSite_TotalsSurviveLostMachine_Soak(t *testing.T) {
	s := newSite(t)
	step(t, "half of the visits expire", func(t *testing.T) {
		s.visit(t, 1_000_000, 1499, time.Now().Add(-73*time.Hour))
		s.awaitVerify(t, "1000000 visits recounted, totals match for 1499 pages")
		wantAll(t, s.run(t, 0, "top --view hour"), "latest visit 3 days ago")
		s.expire(t)
	})
	step(t, "the machine is lost during a publication", func(t *testing.T) {
		on(t, s.machine(2), "systemctl kill --signal STOP "+popularityUnit)
		s.visit(t, 1_000_000, 30_011, time.Now())
		s.suspendWhilePublishing(t, s.machine(2))
		if err := testenv.Remove(t.Context(), s.stack, "weir-2"); err != nil {
			t.Fatal(err)
		}
		s.apply(t, 0, strings.NewReplacer("name: weir-2,", "name: weir-4, replaces: weir-2,", "weir-2", "weir-4", siteNet+"12", siteNet+"14").Replace(s.file(t)))
		s.awaitTotals(t)
		wantAll(t, s.run(t, 0, "verify --recount-all"), "1000000 of 2000000 visits recounted, 1000000 expired")
	})
	step(t, "a rebuild states its loss", func(t *testing.T) {
		wantAll(t, s.run(t, 2, "job rebuild popularity --yes"), "loses 1000000 of 2000000 counted visits", "--yes-delete-data")
		s.run(t, 0, "job rebuild popularity --from-snapshots --yes")
		s.awaitOps(t, 0, "may omit visits", "top", "--view", "hour")
		s.awaitTotals(t)
		s.run(t, 0, "job rebuild popularity --yes-delete-data")
		s.visit(t, 1_000_000, 1499, time.Now())
		s.awaitVerify(t, "; 2000000 visits recounted, totals match for 30011 pages")
		s.run(t, 0, "verify")
	})
}

func TestSite_FollowsManual_Soak(t *testing.T) {
	s := newSite(t)
	step(t, "examples and variants", func(t *testing.T) {
		s.shell(t, 0, `echo 'a - - [01/Dec/2020:10:00:00 +0000] "GET /index.php?token=1 HTTP/1.1" 200 5' | python3 `+repositoryOf(t)+
			"/docs/examples/access_log.py | bin/ops console producer "+behaviorTopic+" -f json --stack "+s.stack)
		s.note("/index.php", 1, 0, 0)
		if out, err := exec.CommandContext(t.Context(), "go", "run", "weir/docs/examples/visit", siteNet+"11:9092", "/admin/x").CombinedOutput(); err != nil {
			t.Fatalf("got %v and %s, want a visit", err, out)
		}
		s.note("/admin/x", 1, 5e8, 1)
		for _, file := range []string{"/a|1|0.5|1", "\ufeff/a|1|0.5|1\r\n", "\n/a| 1.0| 0.5| +1\n\n"} {
			s.produce(t, "text", file)
			s.note("/a", 1, 5e8, 1)
		}
		s.awaitTotals(t)
		wantNone(t, s.awaitOps(t, 0, "https://forum.example/index.php", "top", "-o", "json").stdout, "/admin")
	})
	step(t, "rejected visits", func(t *testing.T) {
		s.produce(t, "text", strings.Repeat("GET /a\n", 3000))
		s.awaitVerify(t, "records rejected")
		for _, command := range []string{"verify --only jobs", "doctor"} {
			wantAll(t, s.run(t, 0, command), `"GET /a"`, "not-four-fields", "page|clicks|minutes|like")
		}
		wantNone(t, s.run(t, 0, "doctor"), "no problems found")
		s.awaitOps(t, 0, "records rejected", "top")
	})
	onDisk := s.file(t)
	step(t, "two instances on PostgreSQL", func(t *testing.T) {
		db := &postgrestest.Server{Host: siteNet + "1", Port: child.Port(t)}
		defer db.Stop()
		db.URL(t)
		s.expire(t)
		args := fmt.Sprintf(`args: {store: "postgres://weir@%s:%d/postgres", `, db.Host, db.Port)
		s.setFile(t, strings.NewReplacer("args: {", args,
			"      # {name: producer", "      - {name: second, kind: popularity, machine: weir-1, topic: "+behaviorTopic+", "+args+`hide: "/admin/*"}} #`).Replace(onDisk))
		s.setSecret(t, "job.popularity", postgrestest.Password)
		s.setSecret(t, "job.second", postgrestest.Password)
		s.run(t, 0, "up")
		s.visit(t, 6, 6, time.Now())
		s.awaitTotals(t)
		s.awaitVerify(t, "6 of 11 visits")
		wantNone(t, s.run(t, 0, "top"), "/admin")
		wantNone(t, on(t, s.machine(2), "systemctl cat "+popularityUnit+"; journalctl -u "+popularityUnit), postgrestest.Password)
		s.shell(t, 1, "grep -rlI '"+postgrestest.Password+"' .weir Pulumi.*")
		s.expire(t)
		s.apply(t, 0, onDisk)
	})
	step(t, "the older state on disk takes the newer totals", func(t *testing.T) {
		s.visit(t, 6, 6, time.Now())
		s.awaitTotals(t)
		s.awaitVerify(t, "6 of 17 visits")
	})
	step(t, "a move", func(t *testing.T) {
		s.editFile(t, "machine: weir-2", "machine: weir-3")
		s.shell(t, 0, "pulumi up --yes --skip-preview")
		s.visit(t, 6, 6, time.Now())
		s.awaitTotals(t)
	})
	step(t, "the alert fires", func(t *testing.T) {
		s.produce(t, "text", strings.Repeat("GET /a\n", 3000))
		s.alerts(t, 3*time.Minute, "VisitsRejected")
	})
}
