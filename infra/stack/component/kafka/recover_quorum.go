package kafka

import (
	"slices"
	"strings"

	"weir/infra/stack/survey"
	"weir/provision/kafka"
)

// quorumSurvey collects the controller hosts and roles from the brokers' files.
type quorumSurvey struct {
	// machines lists the brokers' machines, and hosts the controllers that each one is configured with.
	machines []string
	hosts    [][]string
	// combined lists the machines whose brokers are also controllers.
	combined []string
}

func (q *quorumSurvey) add(machine string, s kafka.Spec, texts map[string]string) {
	hosts, votes := s.ReadQuorum(texts)
	q.machines, q.hosts = append(q.machines, machine), append(q.hosts, hosts)
	if votes {
		q.combined = append(q.combined, machine)
	}
}

// discover records the dedicated controllers as members of the cluster. In combined mode, it returns the hosts of
// the voters instead. brokers lists the addresses of all brokers, and found is true if a dedicated controller was
// found on any machine.
func (q quorumSurvey) discover(r *survey.Survey, brokers []string, found bool) (voters []string) {
	separate := slices.ContainsFunc(slices.Concat(q.hosts...), func(host string) bool { return !slices.Contains(brokers, host) })
	dedicated := found || separate && len(q.combined) == 0
	var lists []string
	for _, hosts := range q.hosts {
		if !dedicated { // broker-only nodes list the voters in another order
			hosts = slices.Sorted(slices.Values(hosts))
		}
		lists = append(lists, strings.Join(hosts, " "))
	}
	hosts := r.List("the list of controllers", q.machines, lists)
	switch {
	case dedicated:
		r.AddMembers("controller", hosts)
		return nil
	case separate: // an adopted static quorum may know its voters under other names
		for _, machine := range q.combined {
			voters = append(voters, r.Addresses[machine])
		}
		return voters
	}
	return hosts
}

// recoverVoters sets kafka.voters to the machines at the given hosts, unless those are the voters by default.
// brokers lists the addresses of all brokers, and ids holds the IDs of the surviving brokers.
func recoverVoters(r *survey.Survey, hosts, brokers []string, ids map[string]int32) {
	var voters, byDefault []string
	var spec kafka.Spec
	for _, m := range r.Found.Config.Machines {
		if slices.Contains(hosts, m.Address) {
			voters = append(voters, m.Name)
		}
		if slices.Contains(brokers, m.Address) {
			spec.Brokers = append(spec.Brokers, kafka.Broker{Machine: m.Name, ID: ids[m.Name]})
		}
	}
	for _, b := range spec.VotingBrokers() {
		byDefault = append(byDefault, b.Machine)
	}
	idsUnknown := len(ids) < len(brokers) && len(brokers) > kafka.MaxControllers
	if idsUnknown || !slices.Equal(voters, byDefault) {
		r.Found.Config.Kafka.Voters = voters
	}
}
