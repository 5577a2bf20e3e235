package provider

import (
	"context"
	"net"
	"path/filepath"
	"strings"
	"time"

	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/carry"
	"weir/provision/broker/login"
	"weir/provision/job"
	"weir/provision/properties"
	"weir/provision/remote"
)

// Job is a static binary that runs on a machine as a systemd service.
type Job struct {
	lifecycle[JobArgs, *JobArgs, JobState]
}

func newJob(env *Env) *Job {
	return &Job{lifecycle[JobArgs, *JobArgs, JobState]{
		env: env,
		state: func(a JobArgs, seen Seen) JobState {
			return JobState{JobArgs: a, Seen: seen, Unit: job.Spec{Name: a.Name}.Unit()}
		},
		args: func(s *JobState) *JobArgs { return &s.JobArgs },
	}}
}

// program has the settings that all jobs have.
type program struct {
	// The cluster that owns the machine.
	Cluster string `pulumi:"cluster"`
	// The job's name, unique in the cluster. Another name is another job: the old one is removed first, and its data
	// stays, unless deleteData was set before.
	Name string `pulumi:"name" provider:"replaceOnChanges"`
	// The machine that it runs on; of a job on Spark that of its driver, a node of the resource Spark.
	Machine string `pulumi:"machine"`
	// Handed to the program exactly as they are.
	Args []string `pulumi:"args,optional"`
	// How it logs in to a closed cluster; none where everybody may connect.
	Login *JobLogin `pulumi:"login,optional"`
	// Computed: the digest of the release.
	Digest *string `pulumi:"digest,optional"`
	// Lets a delete take the job's state directory on its machine along.
	DeleteData *bool `pulumi:"deleteData,optional"`
	onMachines
}

func (p *program) dataGoes() bool { return value(p.DeleteData) }

// JobArgs holds the declared settings of a job.
type JobArgs struct {
	program
	// How to log in to the machine.
	Connection Connection `pulumi:"connection"`
	// A static binary on this computer, for the machine's architecture.
	Binary string `pulumi:"binary"`
	// Units of the same machine that start before it.
	After []string `pulumi:"after,optional"`
	// TCP ports it listens on.
	Ports []int `pulumi:"ports,optional"`
}

// JobState holds the stored state of a job.
type JobState struct {
	JobArgs
	Seen
	// The systemd service.
	Unit string `pulumi:"unit"`
}

func (j *JobArgs) software() *software { return binary(j.Name, j.Binary, &j.Digest) }

func (j *JobArgs) spec() job.Spec {
	s := job.Spec{Release: j.software().release(), Binary: "bin/" + filepath.Base(j.Binary), Login: j.Login.text()}
	carry.Over(&s, j)
	return s.WithDefaults()
}

func (j *JobArgs) targets() (targets, error) { return j.Connection.singleTarget(job.State(j.spec())) }

// JobLogin has the certificate by which a job logs in.
type JobLogin struct {
	// The cluster's authority: the output of its brokers.
	Authority Certificate `pulumi:"authority"`
	// The user that the job is, who has rights of its own.
	User string `pulumi:"user"`
	// Computed: the user's certificate.
	Certificate *Certificate `pulumi:"certificate,optional"`
	// The brokers, where the listeners are your own: the job logs in as the first of them does. Authority and user are
	// empty then.
	Brokers []BrokerRef `pulumi:"brokers,optional"`
	// Computed: what the brokers log in with.
	Identity *string `pulumi:"identity,optional" provider:"secret"`
}

// text returns what the job needs to log in, in PEM: its key and certificate, and that of the authority.
func (l *JobLogin) text() string {
	if l != nil && l.Identity != nil {
		return *l.Identity
	}
	if l == nil || l.Certificate == nil {
		return ""
	}
	trusted := l.Authority.Certificate
	if len(l.Certificate.bundle().CAs()) > 1 { // else the first certificate alone is the job's own
		trusted = strings.ReplaceAll(trusted, " CERTIFICATE-----", " TRUSTED CERTIFICATE-----")
	}
	return l.Certificate.PrivateKey + l.Certificate.Certificate + trusted
}

// properties returns the same as the settings of a Java client.
func (l *JobLogin) properties() string {
	if l != nil && l.Identity != nil {
		settings, _ := login.JavaSettings(*l.Identity) // which identify has written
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

// certify makes the user's certificate, or keeps that of before while it is good.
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

// identify reads what the first broker logs in with, as each may have a certificate of its own. While it does not answer, what was
// known last is kept, or another one's is taken. There is none before the brokers are there.
func (l *JobLogin) fetchIdentity(ctx context.Context, e *Env, was *JobLogin) error {
	for _, b := range l.Brokers {
		machine := []remote.Runner{e.Fleet.Pool.On(b.Connection.host(b.Machine))}
		if id, err := login.NewOperator(credentialSources([]BrokerRef{b}, machine)...).Identity(ctx); err == nil {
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

func (j *JobArgs) certify(ctx context.Context, e *Env, inputs property.Map) error {
	was, _ := decodePrevious[JobArgs](inputs)
	return j.Login.certify(ctx, e, was.Login)
}

func (j *SparkJobArgs) certify(ctx context.Context, e *Env, inputs property.Map) error {
	was, _ := decodePrevious[SparkJobArgs](inputs)
	return j.Login.certify(ctx, e, was.Login)
}

var (
	_ certified = &JobArgs{}
	_ certified = &SparkJobArgs{}
)
