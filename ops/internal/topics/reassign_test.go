package topics

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/provision/kafka/procedure/reassign"
)

func TestEmptyPlan_PrintsValidJSON(t *testing.T) {
	dry := &app.Consent{DryRun: true}
	none := sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{
		{Type: sarama.BrokerResource, Name: "1"},
		{Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: "min.insync.replicas", Value: "1"}}},
	}})
	for name, plan := range map[string]func(commands, moveRun) error{
		"reassign": func(a commands, run moveRun) error {
			return a.reassign(t.Context(), run, reassign.Request{Topics: []string{"t"}, To: []int32{1}}, dry, app.JSON)
		},
		"balance": func(a commands, run moveRun) error {
			return a.balance(t.Context(), run, nil, dry, app.JSON)
		},
		"remove throttles": func(a commands, run moveRun) error {
			return a.removeThrottles(t.Context(), run, dry, app.JSON)
		},
	} {
		a, _ := apptest.WithInput(t, "")
		var out strings.Builder
		a.Console.Out = &out
		conn := oneTopic(t, none)
		admin, err := conn.Admin(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer admin.Close()
		err = plan(commands{a}, moveRun{Run: reassign.Run{Session: &reassign.Session{Conn: conn, Admin: admin, Cluster: conn.Cluster}, OnResult: a.Console.Note}})
		if got := out.String(); err != nil || !json.Valid([]byte(got)) || strings.Contains(got, "null") {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}

func TestProbeTopic_MatchesTheJobs(t *testing.T) {
	if reassign.ProbeTopic != kafkaclient.CheckTopic {
		t.Errorf("got %s, want %s", reassign.ProbeTopic, kafkaclient.CheckTopic)
	}
}
