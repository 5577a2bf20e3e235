package monitoring

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"weir/infra/stack/component"
	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/kafka/access"
	"weir/provision/monitoring"
	"weir/provision/remote/address"
)

// probes returns the configured servers that an exporter on any of the given machines can query.
func (comp Component) probes(c config.Config, from ...string) (all []component.Probe) {
	for _, server := range comp.watched {
		if !server.Configured(c) {
			continue
		}
		for _, machine := range from {
			if probe, reachable := server.Probe(c, machine); reachable {
				all = append(all, probe)
				break
			}
		}
	}
	return all
}

// ImpliedJobs returns the exporters.
func (Component) ImpliedJobs(c config.Config) (all []jobs.ImpliedJob) {
	for _, e := range exporters(c) {
		all = append(all, e.implied(c))
	}
	return all
}

// exporterJob is the kind of the jobs that export consumer group metrics, and the name of the first one.
const exporterJob = "exporter"

// exporter is a metrics exporter. It is deployed like a job, and its name is reserved.
type exporter struct {
	config.Job
	port int
}

func (e exporter) unit() string { return job.Spec{Name: e.Name}.Unit() }

func (e exporter) implied(c config.Config) jobs.ImpliedJob {
	return jobs.ImpliedJob{
		Job: e.Job, Ports: []int{e.port}, Permissions: exporterPermissions(c),
		Extra: job.Spec{Peers: baseSpec(c).ExporterPeers()},
	}
}

// exporters returns the exporter of each monitoring machine. They are named by position instead of by machine, so that
// replacing a machine updates a resource. Deleting the resource would fail if the machine is lost.
func exporters(c config.Config) []exporter {
	all, homes := allExporters(), homeMachines(c)
	for i, machine := range homes {
		all[i].Machine = machine
	}
	return all[:len(homes)]
}

// allExporters returns the exporters of a pair, without their machines.
func allExporters() []exporter {
	return []exporter{
		{config.Job{Name: exporterJob, Kind: exporterJob}, monitoring.ExporterPort},
		{config.Job{Name: exporterJob + "-2", Kind: exporterJob}, monitoring.SecondExporterPort},
	}
}

// certificateUsersFlag is the exporter's flag that lists the mTLS users.
const certificateUsersFlag = "certificate-users"

// exporterFlags returns an exporter's command-line flags.
func (comp Component) exporterFlags(c config.Config, e exporter) []string {
	var brokers []string
	spec := c.KafkaSpec().WithDefaults()
	for _, b := range spec.Brokers {
		brokers = append(brokers, b.Machine+"="+spec.ClientAddress(b))
	}
	flags := []string{
		"--brokers=" + strings.Join(brokers, ","), "--members=" + strings.Join(quorumMembers(c, spec), ","),
		"--interval=" + cmp.Or(time.Duration(c.Monitoring.Interval), monitoring.DefaultInterval).String(),
		"--" + jobs.MetricsFlag + "=" + address.WithPort(c.MetricsHost(e.Machine), e.port),
	}
	if spec.TLS != nil {
		flags = append(flags, fmt.Sprintf("--tls-port=%d", spec.TLS.Port))
	} else if encrypted := spec.WithDefaults().Endpoints().Of(kafka.OnBrokers).Encrypted(); len(encrypted) > 0 {
		flags = append(flags, fmt.Sprintf("--tls-port=%d", encrypted[0].Port))
	}
	for _, e := range spec.OwnKeyStores() {
		if flag := fmt.Sprintf("--tls-port=%d", e.Port); !slices.Contains(flags, flag) {
			flags = append(flags, flag)
		}
	}
	if users := certificateUsers(c); len(users) > 0 {
		flags = append(flags, "--"+certificateUsersFlag+"="+strings.Join(users, ","))
	}
	for _, probe := range comp.probes(c, e.Machine) {
		if probe.Address != "" { // otherwise, the server reports through the node exporter
			flags = append(flags, "--"+probe.Component+"="+probe.Address)
		}
	}
	if v, _ := kafka.LookUp(spec.Version); !v.Negotiates {
		flags = append(flags, "--kafka-version="+v.Name)
	}
	return flags
}

// quorumMembers returns the members of the metadata quorum, as machine=id for controllers and machine=address
// for ZooKeeper servers.
func quorumMembers(c config.Config, spec kafka.Spec) (all []string) {
	controllers, _ := spec.RunningControllers()
	for _, one := range controllers {
		all = append(all, fmt.Sprintf("%s=%d", one.Machine, one.ID))
	}
	switch {
	case len(all) > 0:
	case spec.Mode == kafka.KRaft:
		for _, b := range spec.VotingBrokers() {
			all = append(all, fmt.Sprintf("%s=%d", b.Machine, b.ID))
		}
	default:
		for _, m := range c.ZooKeeperSpec().WithDefaults().Members {
			all = append(all, m.Machine+"="+address.WithPort(m.Address, c.ZooKeeper.ClientPort))
		}
	}
	return all
}

// certificateUsers returns the sorted names of the mTLS users whose certificates are monitored.
func certificateUsers(c config.Config) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c.Users)), func(name string) bool {
		return c.Users[name].Authentication != access.MTLS || c.Users[name].Unmonitored
	})
}

// exporterPermissions allows the metrics exporter to describe everything. The only topic that it may read is the list of
// issued client certificates.
func exporterPermissions(c config.Config) access.Permissions {
	p := access.Permissions{Rules: []access.Rules{{Allow: []string{access.Describe}, Topics: []string{"*"}, Groups: []string{"*"}, TransactionalIDs: []string{"*"}, Cluster: true}}}
	if len(certificateUsers(c)) > 0 {
		p.Read = []string{access.CertificatesTopic}
	}
	return p
}
