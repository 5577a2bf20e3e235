//go:build soak

package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"weir/jobs/popularity/web"
)

const sendersSections = `zookeeper: {heap: 192m, jvmOptions: "` + quickJVM + `"}
kafka:
  allowAnonymous: true
  heap: 320m
  jvmOptions: "` + quickJVM + `"
  config: {log.cleaner.dedupe.buffer.size: 4194304, offsets.topic.num.partitions: 1}
topics: [{name: user-behavior-topic, partitions: 1}]
jobs:
  - name: popularity
    kind: popularity
    machine: %s
    topic: user-behavior-topic
    args: {hide: "/admin/*", page-link: "https://forum.example{path}"}
`

// The last release counts visits with a shipper's framing. This version continues its state and its snapshot topic.
func TestSite_WrongTemplateAndClock_Soak(t *testing.T) {
	stack := newSSHStack(t, bareStack+"-senders", 84)
	s := &site{project: stack.project}
	sections := fmt.Sprintf(sendersSections, stack.machines[0].Name)
	send := func(t *testing.T, visit string, count int, ahead time.Duration) {
		line := fmt.Sprintf(`{"value": %q, "time": %d}`+"\n", visit, time.Now().Add(ahead).UnixMilli())
		s.produce(t, "json", strings.Repeat(line, count))
	}
	step(t, "the release counts framed ids", func(t *testing.T) {
		s.usePrograms(t, releasedPrograms(t))
		stack.up(t, 0, strings.Replace(sections, "  allowAnonymous: true\n", "", 1))
		send(t, " /admin/users|1|0|0", 3, 0)
		send(t, " /pricing|1|0|0", 1, 0)
		send(t, "2027-01-09T10:00:01.000001+00:00 web nginx: /about|1|0|0", 1, 0)
		s.awaitVerify(t, "5 visits recounted, totals match for 3 pages")
		s.usePrograms(t, filepath.Join(repositoryOf(t), "bin"))
		stack.up(t, 0, sections)
	})
	t.Run("framing", func(t *testing.T) {
		ranking := s.awaitOps(t, 0, "https://forum.example/pricing", "top", "-o", "json").stdout
		wantAll(t, ranking, "https://forum.example/about")
		wantNone(t, ranking, "/admin", "%20")
		wantAll(t, s.run(t, 10, "verify --only jobs"), "5 of the last 5 records", "begins with a space", "template")
		wantAll(t, s.run(t, 0, "up --yes"), "template")
	})
	t.Run("JSON", func(t *testing.T) {
		send(t, `{"log":"/about|1|0|0"}`, 60, 0)
		s.awaitVerify(t, "the record is JSON")
	})
	t.Run("a visit from the future", func(t *testing.T) {
		send(t, "/best|2|0|0", 1000, -10*time.Minute)
		send(t, "/early|1|0|0", 1, 59*time.Minute)
		for _, restart := range []string{"", "job rebuild popularity --from-snapshots --yes"} {
			if restart != "" {
				s.run(t, 0, restart)
			}
			s.awaitOps(t, 0, "in the future", "top")
			for _, view := range []string{"hour", "half-life", "rising"} {
				var top web.Top
				s.decode(t, &top, "top", "--view", view)
				if len(top.Pages) == 0 || top.Pages[0].Counts.Visits != 1000 || top.Pages[0].Counts.Clicks != 2000 {
					t.Errorf("%s: got %+v, want /best with 1000 visits and 2000 clicks", view, top.Pages)
				}
			}
			verified := s.awaitOps(t, 0, "1006 visits recounted, totals match for 5 pages", "verify", "--only", "jobs")
			wantAll(t, verified.all(), "in the future")
		}
	})
}
