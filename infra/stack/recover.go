package stack

import (
	"slices"

	"weir/infra/internal/catalog"
	kafkacomponent "weir/infra/internal/component/kafka"
	"weir/infra/internal/component/topics"
	"weir/infra/internal/component/users"
	"weir/infra/internal/config"
	"weir/infra/internal/recovery"
	"weir/infra/internal/survey"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/cluster"
	"weir/provision/problem"
)

// Remains holds the files found on one machine of a cluster whose stack file was lost.
type Remains = survey.Remains

// Recovered holds as much of a cluster's declaration as can be reconstructed from its machines.
type Recovered struct {
	// Config lists the machines in order, without connection settings, and only those other settings that
	// differ from their defaults. It has no topics; the caller must query the cluster for them.
	Config Config
	// Secrets holds the values of the Kafka settings listed in kafka.secrets.
	Secrets map[string]string
	// Reached maps each machine name to the address at which the machine was reached.
	Reached map[string]string
	// Lost lists the lost machines that ran a broker. Their broker IDs cannot be read from the other machines;
	// see Seat.
	Lost []string
	// Notes holds messages for the user about settings on which the machines disagree, and settings that were
	// found but omitted from the config.
	Notes []string
}

// Recover reconstructs a cluster's config from the files on its machines. lost lists machines that no longer
// exist; their addresses and ZooKeeper IDs are read from the others. Each problem names a machine and a fix. If
// there are problems, no config is recovered.
//
// Settings that leave no trace on a machine cannot be recovered; see [UnrecoverableKeys].
func Recover(all []Remains, lost []Machine) (Recovered, problem.List) {
	found, problems := recovery.Recover(all, lost)
	return recovered(found), problems
}

// UnrecoverableKeys returns a phrase that lists the keys that the user must set again after [Recover]. It omits the
// connection settings, adopt, needsAllReplicas, unmonitored, and kafka.release, for which Recover adds a note.
func UnrecoverableKeys() string { return catalog.UnrecoverableKeys() }

func recovered(r survey.Recovered) Recovered {
	return Recovered{Config(r.Config), r.Secrets, r.Reached, r.Lost, r.Notes}
}

// Seat assigns IDs to lost brokers, using the replica IDs that belong to no known broker. If several brokers
// were lost, the assignment among them is arbitrary, because their data is gone anyway.
func (r *Recovered) Seat(view cluster.View) {
	found := survey.Recovered{Config: config.Config(r.Config), Secrets: r.Secrets, Reached: r.Reached, Lost: r.Lost, Notes: r.Notes}
	kafkacomponent.AssignLostBrokerIDs(&found, view)
	*r = recovered(found)
}

// WithTopics returns a copy of the config with the topics found in the cluster, omitting default values and
// topics implied by a job. found must list all non-internal topics. missing names the job topics that do not
// exist in the cluster.
func (c Config) WithTopics(found []kafka.Topic) (_ Config, missing []string) {
	with, missing := topics.With(config.Config(c), found)
	return Config(with), missing
}

// WithUsers returns a copy of the config with the users found in a secured cluster's ACLs and passwords. The
// jobs' users are omitted, because they are implied. Use WithQuotas to add quotas.
func (c Config) WithUsers(rules []access.Rule, passwords map[string][]string) Config {
	return Config(users.With(config.Config(c), rules, passwords))
}

// WithQuotas returns a copy of the config with the cluster's quotas applied to the users that WithUsers found.
func (c Config) WithQuotas(all []access.Limits) Config {
	return Config(users.WithQuotas(config.Config(c), all))
}

// Simplify removes the internal topics of Kafka Streams applications from the config, and moves the quotas that its users
// share to defaultQuotas. Call it after adding the topics, users and quotas. groups holds the IDs of the cluster's groups.
func (r *Recovered) Simplify(groups []string) {
	c := users.WithDefaultQuotas(config.Config(r.Config))
	if len(c.DefaultQuotas) > 0 {
		r.Notes = append(r.Notes, "defaultQuotas was inferred from the quotas that the users share; it also applies to the users that you add")
	}
	var notes []string
	c.Topics, notes = topics.WithoutStreams(c, c.Topics, slices.Concat(groups, users.ApplicationIDs(c)))
	r.Config, r.Notes = Config(c), append(r.Notes, notes...)
}
