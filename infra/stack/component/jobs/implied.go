package jobs

import (
	"weir/infra/stack/carry"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/provision/job"
	"weir/provision/kafka/access"
)

// Owner is a server component that needs additional native jobs that do not appear in the stack file. The
// component declares their resources with [DeclareNative].
type Owner interface {
	component.Server
	ImpliedJobs(c config.Config) []ImpliedJob
}

// ImpliedJob is a job of an [Owner].
type ImpliedJob struct {
	Job config.Job
	// Ports lists the ports on which the job listens.
	Ports []int
	// Permissions holds the access that the job needs in a secured cluster.
	Permissions access.Permissions
	// Extra holds the settings that the stack file's jobs section does not have, such as a secret.
	Extra job.Spec
}

func (j ImpliedJob) spec(c config.Config) job.Spec {
	s := specOf(c, j.Job, j.Ports)
	carry.Copy(&s, j.Extra)
	return s
}

// Implied returns the implied jobs that run on the cluster. Like all jobs, they require Kafka.
func (comp Component) Implied(c config.Config) []ImpliedJob {
	if c.Kafka == nil {
		return nil
	}
	return comp.owned(c)
}

// owned returns the jobs of the configured owners.
func (comp Component) owned(c config.Config) (all []ImpliedJob) {
	for _, owner := range comp.owners {
		if owner.Configured(c) {
			all = append(all, owner.ImpliedJobs(c)...)
		}
	}
	return all
}
