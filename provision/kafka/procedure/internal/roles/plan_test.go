package roles

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminapi"
	"weir/provision/kafka/cluster"
	"weir/provision/kafka/kafkatest"
	"weir/provision/kafka/procedure/quorum"
	"weir/provision/kafka/procedure/restartgate"
)

// layout returns a cluster with broker N on machine mN. voters and controllers list machine numbers as digits.
func layout(brokers int, voters, controllers string) kafka.Spec {
	s := kafkatest.Combined("4.4.0")
	s.Brokers = nil
	for n := 1; n <= brokers; n++ {
		s.Brokers = append(s.Brokers, kafka.Broker{Machine: fmt.Sprint("m", n), ID: int32(n), Address: fmt.Sprint("10.0.0.", n)})
	}
	for _, n := range voters {
		s.Voters = append(s.Voters, "m"+string(n))
	}
	for _, n := range controllers {
		s.Controllers = append(s.Controllers, kafka.Controller{Machine: "m" + string(n), ID: 3000 + n - '0', Address: "10.0.0." + string(n)})
	}
	return s.WithDefaults()
}

func changeTo(s kafka.Spec) Change {
	c := Change{Spec: s, Roll: restartgate.Roll{Brokers: map[string]int32{}}}
	for _, b := range s.Brokers {
		c.Roll.Brokers[b.Machine] = b.ID
	}
	return c
}

// model is a running cluster: the voters' addresses by ID, and the brokers' bootstrap controllers by machine.
type model struct {
	voters    map[int32]string
	bootstrap map[string][]string
}

func running(s kafka.Spec) model {
	m := model{map[int32]string{}, map[string][]string{}}
	for _, c := range s.ExpectedVoters() {
		m.voters[c.ID] = s.ControllerAddress(c.Address)
	}
	for _, b := range s.Brokers {
		m.bootstrap[b.Machine] = s.BootstrapControllers(s.BrokerNode(b))
	}
	return m
}

func (m model) clone() model { return model{maps.Clone(m.voters), maps.Clone(m.bootstrap)} }

func (m model) observe(c Change) quorum.State {
	v := cluster.View{Quorum: &adminapi.Quorum{}}
	for _, id := range slices.Sorted(maps.Keys(m.voters)) {
		v.Quorum.Voters = append(v.Quorum.Voters, adminapi.QuorumReplica{ID: id, Address: m.voters[id]})
	}
	s := c.described(c.declaration(), v)
	s.History.Switched = true
	for i, n := range s.Nodes {
		s.Nodes[i].Registered, s.Nodes[i].Bootstrap = n.Broker, m.bootstrap[n.Machine]
	}
	return s
}

// advance performs the next action of the change, and reports whether there was one. The two halves of a swap are
// separate actions, because a run can be killed between them.
func (m model) advance(c Change) bool {
	s := m.observe(c)
	switch p := s.Plan(); {
	case len(p.Join) > 0:
		for _, declared := range c.Spec.ExpectedVoters() {
			if declared.Machine == p.Join[0] {
				m.voters[declared.ID] = c.Spec.ControllerAddress(declared.Address)
			}
		}
	case len(p.Refresh) > 0:
		m.bootstrap[p.Refresh[0]] = c.Spec.ControllerAddresses()
		if p.KeepVoters {
			m.bootstrap[p.Refresh[0]] = slices.AppendSeq(c.Spec.ControllerAddresses(), maps.Values(m.voters))
		}
	case len(p.Swap) > 0:
		delete(m.voters, s.FormerOn(p.Swap[0])[0])
	case len(p.Retire) > 0:
		delete(m.voters, p.Retire[0])
	default:
		return false
	}
	return true
}

// check returns an error if a broker could not find a new leader, or two voters have the same address.
func (m model) check(c Change) error {
	addresses := slices.Sorted(maps.Values(m.voters))
	if len(addresses) == 0 || len(slices.Compact(slices.Clone(addresses))) < len(addresses) {
		return fmt.Errorf("invalid voters %v", m.voters)
	}
	for machine, known := range m.bootstrap {
		if m.voters[c.Roll.Brokers[machine]] == "" && !slices.ContainsFunc(known, func(at string) bool { return slices.Contains(addresses, at) }) {
			return fmt.Errorf("the broker on %s knows only %v, but the voters are %v", machine, known, m.voters)
		}
	}
	return nil
}

// finish runs the change to its end, and calls each after every action.
func (m model) finish(t *testing.T, c Change, each func()) {
	t.Helper()
	for actions := 0; m.advance(c); actions++ {
		if err := m.check(c); err != nil || actions > 50 {
			t.Fatalf("after %d actions: %v", actions+1, err)
		}
		each()
	}
	if want := running(c.Spec).voters; !maps.Equal(m.voters, want) {
		t.Fatalf("the voters are %v, want %v", m.voters, want)
	}
}

// Between any two layouts, no broker is ever cut off, even if the change is reverted after any action.
func TestPlan_BrokersAlwaysKnowAVoter(t *testing.T) {
	layouts := map[string]kafka.Spec{"default": layout(6, "", "")}
	for _, machines := range []string{"1", "12", "123", "456", "146"} {
		layouts["voters "+machines] = layout(6, machines, "")
	}
	for _, machines := range []string{"1", "7", "123", "167", "456", "789"} {
		layouts["controllers "+machines] = layout(6, "", machines)
	}
	for was, from := range layouts {
		for now, to := range layouts {
			forward, back := changeTo(to), changeTo(from)
			if from.HasDedicated() && to.HasDedicated() || running(from).observe(forward).Plan().Refusal.Kind == quorum.Refuse {
				continue // package restartgate handles the former, and the latter is refused
			}
			t.Run(was+" to "+now, func(t *testing.T) {
				m := running(from)
				m.finish(t, forward, func() { m.clone().finish(t, back, func() {}) })
			})
		}
	}
}

func TestPlan_Steps(t *testing.T) {
	for _, c := range []struct {
		name     string
		from, to kafka.Spec
		want     []string
	}{
		{"to controllers on other machines", layout(3, "", ""), layout(3, "", "456"),
			[]string{"start the controllers on m4, m5, m6", "configure the brokers on m1, m2, m3", "node 1, 2, 3"}},
		{"to controllers on the same machines", layout(3, "", ""), layout(3, "", "123"), []string{"on m1, m2, m3, replace the old controller"}},
		{"back to combined mode", layout(6, "", "789"), layout(6, "", ""),
			[]string{"add the controller role to the brokers on m1, m2, m3, m4, m5", "configure the brokers on m6 with", "node 3007, 3008, 3009"}},
		{"one other voter", layout(6, "123", ""), layout(6, "124", ""), []string{"to the brokers on m4, and", "node 3"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			change := changeTo(c.to)
			change.Roll.Admin = kafkatest.RefusingAdmin(t, kafka.Newest)
			s := running(c.from).observe(change)
			steps, err := change.steps(cluster.View{}, s, s.Plan())
			if err != nil || len(steps) != len(c.want) {
				t.Fatalf("got %d steps and %v, want %d steps", len(steps), err, len(c.want))
			}
			for i, s := range steps {
				if !strings.Contains(s.Text, c.want[i]) {
					t.Errorf("step %d is %q, want %q", i+1, s.Text, c.want[i])
				}
			}
		})
	}
}
