package topics

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/IBM/sarama"

	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/topics/reassign"
)

func TestEmptyPlan_PrintsValidJSON(t *testing.T) {
	dry := &app.Consent{DryRun: true}
	none := sarama.NewMockWrapper(&sarama.DescribeConfigsResponse{Version: 2, Resources: []*sarama.ResourceResponse{
		{Type: sarama.BrokerResource, Name: "1"},
		{Type: sarama.TopicResource, Name: "t", Configs: []*sarama.ConfigEntry{{Name: "min.insync.replicas", Value: "1"}}},
	}})
	for name, plan := range map[string]func(commands, reassign.Run) error{
		"reassign": func(a commands, run reassign.Run) error {
			return a.reassign(t.Context(), "", "", run, reassign.Request{Topics: []string{"t"}, To: []int32{1}}, dry, app.JSON)
		},
		"balance": func(a commands, run reassign.Run) error {
			return a.balance(t.Context(), "", "", run, nil, dry, app.JSON)
		},
		"remove throttles": func(a commands, run reassign.Run) error {
			return a.removeThrottles(t.Context(), "", run, dry, app.JSON)
		},
	} {
		a, _ := apptest.WithInput("")
		var out strings.Builder
		a.Console.Out = &out
		err := plan(commands{a}, reassign.Run{Session: oneTopic(t, none), OnResult: a.Console.Note})
		if got := out.String(); err != nil || !json.Valid([]byte(got)) || strings.Contains(got, "null") {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}
