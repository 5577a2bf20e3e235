package temporary

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/config"
	"weir/ops/internal/tests/keeper"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/kafka/configdef"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

var (
	// noticeable matches the broker settings that clients can notice. Any other one may name a plugin, a file or a remote service.
	noticeable = regexp.MustCompile(`^(auto\.create\.topics\.enable|delete\.topic\.enable|num\.partitions|default\.replication\.factor|min\.insync\.replicas|` +
		`unclean\.leader\.election\.enable|(message|fetch|replica\.fetch|socket\.request|offset\.metadata)\.max\.bytes|max\.decompressed\.message\.bytes|` +
		`compression\..*|connections\.max\..*|errors\.deadletterqueue\..*|group\..*|offsets\.retention\..*|producer\.id\.expiration\.ms|transactional\.id\..*|` +
		`transaction\.(max|partition|two)\..*|log\.(cleanup\.policy|segment\.bytes|(retention|roll|message\.timestamp)\..*|cleaner\.(delete|min|max)\..*))$`)
	// unfit matches the broker and topic settings that need a plugin or other brokers, or that would only slow down a test.
	unfit = regexp.MustCompile(`\.class\b|\.threads$|initial\.rebalance|^remote\.|^local\.retention\.|\.throttled\.replicas$`)
	// unresolved matches a value that names a class or a config provider.
	unresolved = regexp.MustCompile(`\$\{|[a-z]\.[A-Z]`)
)

// suggestVersion sets the version and the mode, unless the options have chosen them.
func (m *model) suggestVersion(o *keeper.Options) {
	if o.Like == "" {
		return
	}
	own := m.Kafka.Version
	if !slices.Contains(kafka.Supported(), own) { // it would need the project's lock file or archive
		own = kafka.VersionOrDefault(own).Series
	}
	o.Version = cmp.Or(o.Version, own)
	version := kafka.VersionOrDefault(cmp.Or(kafka.NewestOf(o.Version), o.Version))
	o.ZooKeeper = o.ZooKeeper || m.Kafka.Mode != string(kafka.KRaft) && version.Runs(kafka.ZooKeeper) && len(m.Users) == 0
}

// copyTo adds the model's settings, topics and users to a cluster, and reports the differences.
func (m *model) copyTo(d *declaration, o keeper.Options) (err error) {
	d.sources = m.files
	if d.user, err = m.selectUser(o.User); err != nil {
		return err
	}
	m.copySettings(d)
	m.copyTopics(d)
	m.copyUsers(d)
	if d.user != "" {
		d.addFixturesUser()
	}
	if m.partial {
		m.addNamedTopics(d)
	} else {
		m.compareServers(d)
	}
	if m.Connect != nil && len(m.Connect.Connectors)+len(m.Connect.Mirrors) > 0 || len(m.Jobs)+len(m.Backups)+len(m.Kafka.Plugins) > 0 {
		m.differs("has no connectors, mirrors, jobs, backups or plugins")
	}
	for _, how := range slices.Sorted(maps.Keys(m.differences)) {
		if names := slices.Compact(slices.Sorted(slices.Values(m.differences[how]))); len(names) > 0 {
			how += " " + phrase.List(names)
		}
		o.Say("the copy of " + m.name + " " + how)
	}
	return nil
}

func (m *model) differs(how string, names ...string) {
	if m.differences == nil {
		m.differences = map[string][]string{}
	}
	m.differences[how] = append(m.differences[how], names...)
}

func (m *model) compareServers(d *declaration) {
	if d.brokers != len(m.Kafka.Brokers) {
		m.differs(fmt.Sprintf("has %s instead of %d", phrase.Count(d.brokers, "broker"), len(m.Kafka.Brokers)))
	}
	if mode := cmp.Or(m.Kafka.Mode, string(kafka.ZooKeeper)); d.Kafka.Version != m.Kafka.Version || d.Kafka.Mode != mode {
		m.differs(fmt.Sprintf("runs Kafka %s (%s) instead of %s (%s)", d.Kafka.Version, d.Kafka.Mode, m.Kafka.Version, mode))
	}
	if d.user == "" && (m.Kafka.Security != nil || len(m.Kafka.Listeners) > 0) {
		m.differs("requires no authentication, because no user is declared")
	}
}

func (m *model) selectUser(name string) (string, error) {
	names := slices.Sorted(maps.Keys(m.Users))
	switch {
	case slices.Contains(names, name), name == "" && len(names) == 0:
		return name, nil
	case name == "" && len(names) == 1:
		return names[0], nil
	case len(names) == 0:
		return "", hint.Wrap(fmt.Errorf("%s declares no users", m.name), "declare user %s, or omit --user", name)
	case name == "":
		return "", hint.Wrap(fmt.Errorf("%s declares several users", m.name), "select one with --user: %s", phrase.List(names))
	}
	return "", hint.Wrap(fmt.Errorf("%s declares no user %s", m.name, name), "select one with --user: %s", phrase.List(names))
}

// copySettings copies the values on the first broker, which include weir's and Kafka's defaults.
func (m *model) copySettings(d *declaration) {
	const factorKey = "default.replication.factor"
	settings, spec := map[string]string{"num.partitions": "1", factorKey: "1", kafka.MinISRKey: "1"}, m.KafkaSpec()
	maps.Copy(settings, kafka.BrokerFiles(spec)[spec.Brokers[0].ID])
	for key, value := range settings {
		if noticeable.MatchString(key) && fits(d, configdef.Broker, key, value) {
			d.Kafka.Config[key] = value
		} else if declared, is := m.Kafka.Config[key]; is && declared != d.Kafka.Config[key] {
			m.differs("omits the broker settings", key)
		}
	}
	if factor, _ := strconv.Atoi(settings[factorKey]); factor > d.brokers {
		d.Kafka.Config[factorKey] = strconv.Itoa(d.brokers)
	}
	if d.brokers < len(m.Kafka.Brokers) && lowerMinISR(d.Kafka.Config, d.brokers) {
		m.differs("has a default min.insync.replicas of " + d.Kafka.Config[kafka.MinISRKey])
	}
}

func fits(d *declaration, scope configdef.Scope, key, value string) bool {
	return !unfit.MatchString(key) && !unresolved.MatchString(value) && configdef.Of(d.Kafka.Version).Defines(scope, key)
}

// lowerMinISR lets a topic with several replicas lose one, and reports whether it changed the setting.
func lowerMinISR(settings config.Settings, replicas int) bool {
	now, _ := strconv.Atoi(strings.TrimSpace(settings[kafka.MinISRKey]))
	limit := max(1, replicas-1)
	if now > limit {
		settings[kafka.MinISRKey] = strconv.Itoa(limit)
	}
	return now > limit
}

func (m *model) copyTopics(d *declaration) {
	for _, t := range m.Topics {
		if t.ImpliedBy != "" && internaltopic.Is(t.Name) {
			continue
		}
		for key, value := range t.Config {
			if !fits(d, configdef.Topic, key, value) {
				delete(t.Config, key)
				m.differs("omits the topic settings", key)
			}
		}
		if int(t.ReplicationFactor) > d.brokers {
			t.ReplicationFactor = int16(d.brokers)
			m.differs(fmt.Sprintf("has replication factor %d for", d.brokers), t.Name)
			if lowerMinISR(t.Config, d.brokers) {
				m.differs("has a lower min.insync.replicas for", t.Name)
			}
		}
		d.Topics = append(d.Topics, t)
	}
}

// copyUsers treats the tests as a client on a host that every ACL allows.
func (m *model) copyUsers(d *declaration) {
	d.Users = map[string]config.User{}
	for name, u := range m.Users {
		if cmp.Or(u.Authentication, access.SCRAM) != access.SCRAM || len(m.Kafka.Listeners) > 0 {
			m.differs("uses SCRAM passwords for", name)
		}
		declared := u.ACLs
		u.Authentication, u.Subject, u.Unmonitored, u.ACLs = "", "", false, nil
		for _, acl := range declared {
			if len(acl.Hosts) > 0 && !slices.Contains(acl.Hosts, access.Anywhere) {
				m.differs("ignores the host restrictions of", name)
				acl.Hosts, acl.Deny = nil, nil
			}
			if len(acl.Allow)+len(acl.Deny) > 0 {
				u.ACLs = append(u.ACLs, acl)
			}
		}
		d.Users[name], d.DefaultQuotas = u, m.DefaultQuotas
	}
}
