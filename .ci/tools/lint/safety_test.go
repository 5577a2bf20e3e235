package lint

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// disruptive matches the calls that stop a service, delete a replica or change a leader without the gates of a rollout.
var disruptive = regexp.MustCompile(`\bmachine\.StopUnit\(|\.(RunSwitch|DeleteReplicas|ElectUnclean|ElectLeaders|Reorder|Reassign)\(|(?:[aA]dmin|adminapi|registry|\br)\.(Elect|HandOver)\b|"systemctl restart "\+`)

// The ways in which a file accounts for such a call.
const (
	decides  = "package safety decides first"
	omitted  = "safety.Omissions lists it"
	request  = "it only sends the request"
	notKafka = "it is not a Kafka node"
)

var disruptiveFiles = map[string]string{
	"ops/internal/inspect/verify/placement.go":          omitted,
	"ops/internal/inspect/verify/topic.go":              omitted,
	"ops/internal/machines/job.go":                      notKafka,
	"ops/internal/machines/reclaim/run.go":              decides,
	"ops/internal/machines/rollcmd/outage.go":           decides,
	"ops/internal/machines/trim/run.go":                 omitted,
	"ops/internal/topics/elect.go":                      omitted,
	"provision/fleet/remove.go":                         omitted,
	"provision/fleet/restart.go":                        decides,
	"provision/kafka/client/adminapi/topics.go":         request,
	"provision/kafka/cluster/metadata.go":               request,
	"provision/kafka/cluster/replicas.go":               request,
	"provision/kafka/procedure/demotion/demotion.go":    decides,
	"provision/kafka/procedure/internal/roles/steps.go": omitted,
	"provision/kafka/procedure/migration/release.go":    decides,
	"provision/kafka/procedure/reassign/assign.go":      decides,
	"provision/kafka/procedure/reassign/session.go":     request,
	"provision/kafka/procedure/recovery/elect.go":       omitted,
	"provision/kafka/procedure/recovery/offline.go":     omitted,
	"provision/kafka/procedure/recovery/run.go":         omitted,
	"provision/kafka/procedure/restartgate/leaders.go":  decides,
	"provision/kafka/procedure/restartgate/roll.go":     omitted,
	"provision/kafka/procedure/safety/act.go":           decides,
	"provision/kafka/startcheck/wait.go":                omitted,
	"provision/zookeeper/resync.go":                     omitted,
}

// The interface fleet.Restarter makes every rollout ask for the decision. This test covers the calls outside of one.
func TestDisruptiveCalls_AreAccountedFor(t *testing.T) {
	product, unused := regexp.MustCompile(`^(?:\.\./)*((?:infra|ops|provision)/.*\.go)$`), maps.Clone(disruptiveFiles)
	for _, path := range sourceFiles(t) {
		name := product.FindStringSubmatch(path)
		if name == nil || strings.HasSuffix(path, "_test.go") {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if call := disruptive.FindString(withoutComments(string(content))); call != "" {
			if delete(unused, name[1]); disruptiveFiles[name[1]] == "" {
				t.Errorf("%s: got the call %s, want a decision of package safety before it, and an entry in disruptiveFiles", name[1], call)
			}
		}
	}
	if len(unused) > 0 {
		t.Errorf("got entries for %q, want only files with such a call", slices.Sorted(maps.Keys(unused)))
	}
}
