package kafka_test

import (
	"fmt"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/kafkatest"
)

// withBrokers returns the spec with one broker for each ID, on machine mID.
func withBrokers(s kafka.Spec, ids ...int32) kafka.Spec {
	s.Brokers = nil
	for _, id := range ids {
		s.Brokers = append(s.Brokers, kafka.Broker{Machine: fmt.Sprint("m", id), ID: id, Address: fmt.Sprint("10.0.0.", id)})
	}
	return s
}

func TestNodes_Roles(t *testing.T) {
	combined := kafkatest.Combined("4.4.0")
	listed := withBrokers(combined, 1, 2, 3, 4)
	listed.Voters = []string{"m4", "m2", "m3"}
	for _, c := range []struct {
		name string
		spec kafka.Spec
		// want lists the controllers; a plus sign marks combined mode.
		want string
	}{
		{"five brokers", withBrokers(combined, 1, 2, 3, 4, 5), "1+ 2+ 3+ 4+ 5+"},
		{"seven brokers", withBrokers(combined, 1, 2, 3, 4, 5, 6, 7), "1+ 2+ 3+ 4+ 5+"},
		{"reordered machines", withBrokers(combined, 7, 6, 5, 4, 3, 2, 1), "5+ 4+ 3+ 2+ 1+"},
		{"a voter is removed", withBrokers(combined, 1, 3, 4, 5, 6, 7), "1+ 3+ 4+ 5+ 6+"},
		{"listed voters", listed, "2+ 3+ 4+"},
		{"dedicated controllers", kafkatest.Dedicated(), "3001 3002 3003"},
		{"migration", withBrokers(kafkatest.InPhase(t, kafka.Migrated), 1, 2, 3, 4, 5, 6), "3001 3002 3003 3004 3005"},
		{"ZooKeeper", kafkatest.Spec(), ""},
	} {
		var got []string
		for _, n := range c.spec.Nodes() {
			if n.IsController() {
				got = append(got, fmt.Sprint(n.ID, map[bool]string{true: "+"}[n.IsBroker()]))
			}
		}
		if text := strings.Join(got, " "); text != c.want || len(kafka.Validate(c.spec)) > 0 {
			t.Errorf("%s: got %s and %v, want %s", c.name, text, kafka.Validate(c.spec), c.want)
		}
	}
}

func TestStates_BrokerOnlyNode(t *testing.T) {
	combined := kafkatest.Combined("4.4.0")
	before := mustStates(t, withBrokers(combined, 1, 2, 3, 4, 5, 7))
	text := kafkatest.File(t, before["m7"], "server.properties").Content
	if !strings.Contains(text, "\nprocess.roles=broker\n") || strings.Contains(text, "CONTROLLER://") || strings.Contains(text, "10.0.0.7:9093") || before["m7"].Services[0].Votes {
		t.Errorf("want a broker without a controller, got\n%s", text)
	}
	for name, c := range map[string]struct {
		ids      []int32
		restarts bool
	}{
		"another broker joins":       {[]int32{1, 2, 3, 4, 5, 7, 8}, false},
		"the machines are reordered": {[]int32{7, 5, 4, 3, 2, 1}, false},
		"a voter changes":            {[]int32{1, 2, 3, 4, 6, 7}, true},
	} {
		after := mustStates(t, withBrokers(combined, c.ids...))
		if voter, other := restarted(before["m1"], after["m1"]), restarted(before["m7"], after["m7"]); len(voter) > 0 || (len(other) > 0) != c.restarts {
			t.Errorf("%s: restarts %v on a voter and %v on the broker-only node", name, voter, other)
		}
	}
}

func TestValidate_Voters(t *testing.T) {
	for want, voters := range map[string][]string{
		`voters[1]: machine "m9" has no broker`: {"m1", "m9"},
		"voters[2]: machine m1 is listed twice": {"m1", "m2", "m1"},
		"voters: 6 voters are too many":         {"m1", "m2", "m3", "m4", "m5", "m6"},
	} {
		s := withBrokers(kafkatest.Combined("4.4.0"), 1, 2, 3, 4, 5, 6)
		s.Voters = voters
		if err := kafka.Validate(s).Err(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	s := kafkatest.Dedicated()
	s.Voters = []string{"m1"}
	if err := kafka.Validate(s).Err(); err == nil || !strings.Contains(err.Error(), "remove either voters or controllers") {
		t.Errorf("with dedicated controllers: got %v", err)
	}
}
