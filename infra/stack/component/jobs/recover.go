package jobs

import (
	"cmp"
	"errors"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// Recover recovers the jobs on all machines. Their metrics ports reveal the order in which they were declared.
func (comp Component) Recover(r *survey.Survey) {
	type listed struct {
		config.Job
		port int
	}
	var all []listed
	owned := comp.owned(r.Found.Config)
	for _, m := range r.Found.Config.Machines {
		for component := range r.Remains[m.Name].Manifests {
			name, ok := strings.CutPrefix(component, ManifestPrefix)
			if !ok || slices.ContainsFunc(owned, func(implied ImpliedJob) bool { return implied.Job.Name == name }) {
				continue
			}
			j, port, err := comp.read(name, r.Remains[m.Name].Texts)
			if err != nil {
				r.Add(m.Name, "job %s: %v", name, err)
				continue
			}
			if slices.ContainsFunc(owned, func(implied ImpliedJob) bool { return implied.Job.Kind == j.Kind }) {
				r.Note("job %s on %s is no longer needed; stop it on that machine and remove %s", name, m.Name, machine.ManifestPath(component))
				continue
			}
			j.Machine = m.Name
			all = append(all, listed{j, port})
		}
	}
	slices.SortFunc(all, func(a, b listed) int { return cmp.Or(a.port-b.port, strings.Compare(a.Name, b.Name)) })
	for _, l := range all {
		if slices.ContainsFunc(r.Found.Config.Jobs, func(j config.Job) bool { return j.Name == l.Name }) {
			r.Note("job %s is also installed on %s because a move was interrupted; stop it on that machine and remove %s", l.Name, l.Machine, machine.ManifestPath(ManifestPrefix+l.Name))
			continue
		}
		r.Found.Config.Jobs = append(r.Found.Config.Jobs, l.Job)
	}
	for i := range r.Found.Config.Jobs {
		comp.reduceArgs(r, i)
	}
}

var errNoUnit = errors.New("its systemd unit is missing or has no ExecStart command")

// read parses a job's systemd unit. Args holds all flags, including the ones that weir sets.
func (comp Component) read(name string, texts map[string]string) (j config.Job, metricsPort int, err error) {
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+job.Spec{Name: name}.Unit()])
	if err != nil {
		return j, 0, err
	}
	if len(unit.Command) == 0 {
		return j, 0, errNoUnit
	}
	for _, runner := range comp.runners {
		if runner.Installed(unit) {
			return runner.Read(name, unit, texts)
		}
	}
	return native{}.Read(name, unit, texts)
}

// reduceArgs reduces a job's Args to the flags that the user set, and strips any secrets from them.
func (comp Component) reduceArgs(r *survey.Survey, index int) {
	c := r.Found.Config
	if c.Kafka == nil { // jobs require Kafka
		return
	}
	args := c.Jobs[index].Args
	for key := range managedFlags(comp.runner(c.Jobs[index]), c, index, inventory.Cluster{}) {
		delete(args, key)
	}
	at := "jobs[" + strconv.Itoa(index) + "].args"
	r.WithoutSecrets(at, args)
	j := c.Jobs[index]
	if spec := (job.Spec{Name: j.Name}); strings.Contains(r.Remains[j.Machine].Texts[machine.UnitDir+"/"+spec.Unit()], spec.SecretFile()) {
		r.Note("job %s needs the password in %s on %s; run `ops secret set %s%[1]s` before `ops up`", j.Name, spec.SecretFile(), j.Machine, secretPrefix)
	}
	for key, value := range args {
		u, err := url.Parse(value)
		if err != nil || u.User == nil {
			continue
		}
		if _, secret := u.User.Password(); secret {
			u.User = url.User(u.User.Username())
			args[key] = u.String()
			r.Note("the password in %s[%q] was omitted from the stack file, but the job needs it to authenticate; add it before you run `ops up`", at, key)
		}
	}
}
