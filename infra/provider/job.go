package provider

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/pulumi/pulumi-go-provider/infer"

	"weir/infra/provider/internal/lifecycle"
	"weir/infra/provider/internal/recorder"
	"weir/infra/provider/internal/update"
	"weir/infra/stack/carry"
	"weir/provision/job"
	"weir/provision/kafka/client/login"
	"weir/provision/machine/properties"
)

const (
	jobKind      update.Kind = "Job"
	sparkJobKind update.Kind = "SparkJob"
)

// Job is a static binary that runs on a machine as a systemd service.
type Job struct {
	lifecycle.Resource[JobArgs, *JobArgs, JobState]
}

func newJob(env *Env) *Job {
	return &Job{lifecycle.Resource[JobArgs, *JobArgs, JobState]{
		Env: env.lifecycle, SingleInstance: true,
		State: func(a JobArgs, seen lifecycle.Seen) JobState {
			return JobState{JobArgs: a, Seen: seen, Unit: job.Spec{Name: a.Name}.Unit()}
		},
		Args:    func(s *JobState) *JobArgs { return &s.JobArgs },
		Certify: env.certifyJob, Note: newTopicNote, Done: env.confirmCalculator,
	}}
}

// newTopicNote warns that a calculator stops if its input topic changes.
func newTopicNote(now, was *JobArgs) string {
	s, before := now.spec(), was.spec().Topic()
	if !s.IsCalculator() || before == "" || s.Topic() == "" || before == s.Topic() {
		return ""
	}
	return "the job's totals belong to topic " + before + ", so it stops until you run " + job.NewTopicAdvice(s.Name)
}

// confirmCalculator lets a fenced calculator publish again, because an update has declared it to be the job.
func (e *Env) confirmCalculator(ctx context.Context, j *JobArgs) {
	s := j.spec()
	if !s.IsCalculator() {
		return
	}
	if err := s.TakeOver(ctx, e.Fleet.Pool.On(j.Connection.Host(j.Machine))); err != nil {
		recorder.Warn(ctx, err.Error())
	}
}

func (j *Job) descriptor() descriptor {
	return singleInstance(infer.Resource(j), "cluster", "name", "machine")
}

// program holds the settings common to all jobs.
type program struct {
	// The name of the cluster that owns the machine.
	Cluster string `pulumi:"cluster"`
	// The name of the job, which must be unique within the cluster. Changing it replaces the job: the old job
	// is removed first, and its data is kept unless deleteData was already set.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// The machine that runs the job. For a Spark job, this is the driver's machine, which must be a node of the
	// Spark resource.
	Machine string `pulumi:"machine"`
	// The command-line arguments, passed to the program verbatim.
	Args []string `pulumi:"args,optional"`
	// The job's credentials for a secured cluster. Omit them for an unauthenticated cluster.
	Login *JobLogin `pulumi:"login,optional"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	// Whether deleting the job also deletes its state directory on the machine.
	DeleteData *bool `pulumi:"deleteData,optional"`
	lifecycle.OnMachines
}

func (p *program) DeletesData() bool { return value(p.DeleteData) }

// JobArgs holds the declared settings of a job.
type JobArgs struct {
	program
	// The SSH connection settings for the machine.
	Connection lifecycle.Connection `pulumi:"connection"`
	// The local path of a static binary built for the machine's architecture.
	Binary string `pulumi:"binary"`
	// The systemd units on the same machine that must start before the job.
	After []string `pulumi:"after,optional"`
	// The TCP ports that the job listens on.
	Ports []int `pulumi:"ports,optional"`
	// The only IP addresses, CIDR blocks and host names that the job may exchange packets with, in addition to
	// localhost. If omitted, the job has no packet filter.
	Peers []string `pulumi:"peers,optional"`
	// The system user that runs the job. It defaults to weir-job.
	User *string `pulumi:"user,optional"`
	// A value that the program reads from the file "secret" in $CREDENTIALS_DIRECTORY.
	Secret *string `pulumi:"secret,optional" provider:"secret"`
	// Further values that the program reads from $CREDENTIALS_DIRECTORY, keyed by file name.
	Secrets map[string]string `pulumi:"secrets,optional" provider:"secret"`
	// Further directories that the job owns and writes to. They are deleted only with deleteData.
	DataDirs []string `pulumi:"dataDirs,optional"`
}

// JobState holds the stored state of a job.
type JobState struct {
	JobArgs
	lifecycle.Seen
	// The name of the systemd service.
	Unit string `pulumi:"unit"`
}

func (j *JobArgs) Software() *lifecycle.Software { return binary(j.Name, j.Binary, &j.Digest) }

func (j *JobArgs) spec() job.Spec {
	s := job.Spec{Release: j.Software().Release(), Binary: "bin/" + filepath.Base(j.Binary), Login: j.Login.text()}
	carry.Copy(&s, j)
	return s.WithDefaults()
}

func (j *JobArgs) DesiredState() (lifecycle.Targets, error) {
	state, err := job.State(j.spec())
	return singleTarget(j.Connection, state, err)
}

// JobLogin holds the credentials that a job authenticates with.
type JobLogin struct {
	// The cluster's CA, taken from the outputs of the Kafka resource.
	Authority Certificate `pulumi:"authority"`
	// The Kafka user that the job authenticates as, and whose ACLs apply to it.
	User string `pulumi:"user"`
	// Computed: the user's client certificate.
	Certificate *Certificate `pulumi:"certificate,optional"`
	// The brokers, if the cluster uses custom listeners. The job then authenticates with the first broker's
	// credentials, and authority and user are empty.
	Brokers []BrokerRef `pulumi:"brokers,optional"`
	// Computed: the credentials that the brokers authenticate with.
	Identity *string `pulumi:"identity,optional" provider:"secret"`
}

// text returns the job's credentials in PEM format: its private key, its certificate and the CA certificate.
func (l *JobLogin) text() string {
	if l != nil && l.Identity != nil {
		return *l.Identity
	}
	if l == nil || l.Certificate == nil {
		return ""
	}
	trusted := l.Authority.Certificate
	if len(l.Certificate.bundle().CAs()) > 1 { // distinguish the CA certificates from the job's own chain
		trusted = strings.ReplaceAll(trusted, " CERTIFICATE-----", " TRUSTED CERTIFICATE-----")
	}
	return l.Certificate.PrivateKey + l.Certificate.Certificate + trusted
}

// properties returns the job's credentials as Java client properties.
func (l *JobLogin) properties() string {
	if l != nil && l.Identity != nil {
		settings, _ := login.JavaSettings(*l.Identity) // cannot fail, because fetchIdentity produced the value
		return settings.String()
	}
	if l == nil || l.Certificate == nil {
		return ""
	}
	return properties.File{{Settings: []properties.Setting{
		{Key: "security.protocol", Value: "SSL"},
		{Key: "ssl.keystore.type", Value: "PEM"},
		{Key: "ssl.keystore.key", Value: l.Certificate.PrivateKey},
		{Key: "ssl.keystore.certificate.chain", Value: l.Certificate.Certificate},
		{Key: "ssl.truststore.type", Value: "PEM"},
		{Key: "ssl.truststore.certificates", Value: l.Authority.Certificate},
	}}}.String()
}

// certify issues the user's client certificate, or keeps the previous one if it is still valid.
func (l *JobLogin) certify(ctx context.Context, e *Env, was *JobLogin) error {
	if l == nil {
		return nil
	}
	if len(l.Brokers) > 0 {
		return l.fetchIdentity(ctx, e, was)
	}
	now := time.Now()
	if was != nil && was.Certificate != nil && was.Certificate.pair().Identifies(string(l.Authority.bundle().Issuers()), l.User, now) {
		l.Certificate = was.Certificate
		return nil
	}
	issued, err := l.Authority.pair().In(e.root()).IssueUser(l.User, now)
	l.Certificate = &Certificate{issued.Certificate, issued.Key}
	return err
}

// fetchIdentity reads the credentials of the first broker; each broker may have a different certificate. If
// that broker is unreachable, it keeps the last known credentials or falls back to the next broker. Identity
// stays nil until the brokers exist.
func (l *JobLogin) fetchIdentity(ctx context.Context, e *Env, was *JobLogin) error {
	for _, b := range l.Brokers {
		if id, err := login.NewOperator(e.clients().CredentialSources(brokersAt(b))...).Identity(ctx); err == nil {
			host, _, _ := net.SplitHostPort(b.Address) // an invalid address matches no certificate
			text, err := id.PEM(host)
			l.Identity = &text
			return err
		}
		if was != nil && was.Identity != nil {
			l.Identity = was.Identity
			return nil
		}
	}
	return nil
}

func (e *Env) certifyJob(ctx context.Context, j, was *JobArgs) error {
	return j.Login.certify(ctx, e, was.Login)
}
