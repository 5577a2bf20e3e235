// Package backup is the component for the backups section of the stack file. Each backup is an implied job.
package backup

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/component"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/survey"
	"weir/infra/stack/unknown"
	"weir/infra/stack/validate"
	"weir/provision/inventory"
	"weir/provision/job/backup"
	"weir/provision/kafka/access"
	"weir/provision/release"
	"weir/provision/remote/address"
)

// Component is the descriptor of the backups section.
type Component struct{}

var _ interface {
	jobs.Owner
	component.Monitored
	component.SecretHolder
} = Component{}

// Configured reports whether the config declares a backup.
func (Component) Configured(c config.Config) bool { return len(c.Backups) > 0 }

// Secrets returns the secret access keys, which are named after their backups, and the encryption keys.
func (Component) Secrets() component.Secrets {
	return component.Secrets{
		Prefix: backup.SecretPrefix, Section: "backups", Check: checkSecret,
		Values: func(c *config.Config) *map[string]config.Secret { return &c.BackupSecrets },
		Names: func(c config.Config) (names []string) {
			for _, b := range c.Backups {
				if b.AccessKeyID != "" {
					names = append(names, b.Name)
				}
				names = append(names, keyIDs(b)...)
			}
			return slices.Compact(slices.Sorted(slices.Values(names)))
		},
	}
}

func checkSecret(key, value string) error {
	if unknown.In(value) {
		return nil
	}
	return backup.CheckSecret(key, value)
}

// keyIDs returns the entries of encryptionKeys that have a secret.
func keyIDs(b config.Backup) []string {
	return slices.DeleteFunc(slices.Clone(b.EncryptionKeys), func(id string) bool { return !backup.IsKeyID(id) })
}

// keysOf returns the encryption keys by id, or nil.
func keysOf(c config.Config, b config.Backup) map[string]string {
	if len(b.EncryptionKeys) == 0 {
		return nil
	}
	keys := map[string]string{}
	for _, id := range keyIDs(b) {
		keys[id] = c.BackupSecrets[id].Reveal()
	}
	return keys
}

// Roles returns the machines of the services.
func (Component) Roles(c config.Config) (all []component.Role) {
	for i, b := range c.Backups {
		all = append(all, component.Role{Key: pathOf(i) + ".machine", Machines: []string{b.Machine}})
	}
	return all
}

// Exclude does nothing, because a backup needs its machine.
func (Component) Exclude(*config.Config, func(string) bool) {}

// Settings returns nothing, because the component has no pass-through settings.
func (Component) Settings(config.Config) map[string]component.Settings { return nil }

// Releases returns nothing, because the service is one of weir's programs.
func (Component) Releases(config.Config) ([]release.Lock, error) { return nil, nil }

// States returns nothing, because the services are among the jobs.
func (Component) States(config.Config) ([]component.States, error) { return nil, nil }

// ValidateSpec does nothing, because the component has no spec.
func (Component) ValidateSpec(*validate.Checker) {}

// Discover does nothing, because Recover recovers the whole section.
func (Component) Discover(*survey.Survey) (complete func()) { return nil }

// Probe has no address, because Prometheus scrapes the services itself.
func (Component) Probe(config.Config, string) (component.Probe, bool) {
	return component.Probe{Component: backup.Component}, true
}

// Describe adds the backups to the inventory.
func (Component) Describe(c config.Config, _ string, inv *inventory.Cluster) {
	for _, b := range c.Backups {
		inv.Backups = append(inv.Backups, inventory.Backup{
			Name: b.Name, Machine: b.Machine, Topics: b.Topics, Exclude: b.Exclude,
			To: b.To, AccessKeyID: b.AccessKeyID, InstanceRole: b.InstanceRole, EncryptionKeys: b.EncryptionKeys,
			IntervalSeconds: time.Duration(b.Interval).Seconds(), MetricsAddress: metricsAddress(c, b),
		})
	}
}

// metricsAddress is on the loopback interface unless Prometheus needs it.
func metricsAddress(c config.Config, b config.Backup) string {
	if c.Monitoring == nil || c.Kafka == nil {
		return address.WithPort("127.0.0.1", b.Port)
	}
	return address.WithPort(c.MetricsHost(b.Machine), b.Port)
}

// ImpliedJobs returns a job for each backup.
func (Component) ImpliedJobs(c config.Config) (all []jobs.ImpliedJob) {
	for _, b := range c.Backups {
		extra := backup.Job(b.Name)
		if extra.Secret, extra.Secrets = c.BackupSecrets[b.Name].Reveal(), keysOf(c, b); inDirectory(b) {
			extra.DataDirs = []string{b.To}
		}
		all = append(all, jobs.ImpliedJob{
			Job: config.Job{Name: extra.Name, Kind: backup.Component, Machine: b.Machine}, Ports: []int{b.Port}, Permissions: permissions(b), Extra: extra,
		})
	}
	return all
}

func inDirectory(b config.Backup) bool { return strings.HasPrefix(b.To, "/") }

// permissions covers the literal prefix of each pattern, because ACLs have no regular expressions.
func permissions(b config.Backup) access.Permissions {
	topics := []string{"__consumer_offsets"}
	for _, pattern := range b.Topics {
		if re, err := regexp.Compile(strings.TrimPrefix(pattern, "^")); err == nil { // Validate reports the error
			prefix, complete := re.LiteralPrefix()
			if !complete {
				prefix += "*"
			}
			topics = append(topics, prefix)
		}
	}
	return access.Permissions{Rules: []access.Rules{
		{Allow: []string{access.Read, "DescribeConfigs"}, Topics: topics},
		{Allow: []string{access.Describe}, Groups: []string{"*"}},
		{Deny: []string{access.Read}, Topics: []string{"weir-connect-configs", "weir-connect-status"}}, // they can contain secrets
	}}
}

// Resources returns the function that declares the jobs.
func (comp Component) Resources() map[string]declare.Func {
	return map[string]declare.Func{"Job": func(d *declare.Declaration) error {
		for i, j := range comp.ImpliedJobs(d.Config) {
			if err := jobs.DeclareNative(d, j, flags(d, d.Config.Backups[i]), append(slices.Clip(d.Entities), d.Brokers)...); err != nil {
				return err
			}
		}
		return nil
	}}
}

func flags(d *declare.Declaration, b config.Backup) []string {
	all := []string{
		"--name=" + b.Name, "--machine=" + b.Machine, "--brokers=" + strings.Join(d.Cluster.Bootstrap(), ","), "--to=" + b.To,
		"--interval=" + time.Duration(b.Interval).String(), "--keep=" + time.Duration(b.Keep).String(),
		"--" + jobs.MetricsFlag + "=" + metricsAddress(d.Config, b),
	}
	for _, pattern := range b.Topics {
		all = append(all, "--topic="+pattern)
	}
	for _, pattern := range b.Exclude {
		all = append(all, "--exclude="+pattern)
	}
	for _, id := range b.EncryptionKeys {
		all = append(all, "--encryption-key="+id)
	}
	if b.InstanceRole {
		all = append(all, "--instance-role")
	}
	if b.AccessKeyID != "" {
		all = append(all, "--access-key-id="+b.AccessKeyID)
	}
	return all
}
