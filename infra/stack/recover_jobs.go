package stack

import (
	"cmp"
	"errors"
	"net"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/machine"
	"weir/provision/spark"
	"weir/provision/systemd"
)

// jobComponent is the prefix of a job's component name in its manifest.
const jobComponent = "job-"

// jobs recovers the jobs on all machines. Their metrics ports reveal the order in which they were declared.
func (r *recovery) jobs() {
	type listed struct {
		Job
		port int
	}
	var all []listed
	for _, m := range r.found.Config.Machines {
		for component := range r.remains[m.Name].Manifests {
			name, ok := strings.CutPrefix(component, jobComponent)
			if !ok || name == exporterJob && r.found.Config.Monitoring != nil {
				continue
			}
			j, port, err := readJob(name, r.remains[m.Name].Texts)
			if err != nil {
				r.add(m.Name, "job %s: %v", name, err)
				continue
			}
			j.Machine = m.Name
			all = append(all, listed{j, port})
		}
	}
	slices.SortFunc(all, func(a, b listed) int { return cmp.Or(a.port-b.port, strings.Compare(a.Name, b.Name)) })
	for _, l := range all {
		if slices.ContainsFunc(r.found.Config.Jobs, func(j Job) bool { return j.Name == l.Name }) {
			r.note("job %s is also installed on %s because a move was interrupted; stop it on that machine and remove %s", l.Name, l.Machine, machine.ManifestPath(jobComponent+l.Name))
			continue
		}
		r.found.Config.Jobs = append(r.found.Config.Jobs, l.Job)
	}
	for i := range r.found.Config.Jobs {
		r.args(i)
	}
}

var errNoUnit = errors.New("its systemd unit is missing or has no ExecStart command")

// readJob parses a job's systemd unit. Args holds all flags, including the ones that weir sets.
func readJob(name string, texts map[string]string) (j Job, metricsPort int, err error) {
	unit, err := systemd.Read(texts[machine.UnitDir+"/"+job.Spec{Name: name}.Unit()])
	if err != nil {
		return j, 0, err
	}
	if len(unit.Command) == 0 {
		return j, 0, errNoUnit
	}
	if spark.IsJob(unit) {
		return readSparkJob(name, unit, texts)
	}
	j = Job{Name: name, Kind: strings.TrimPrefix(path.Base(unit.Command[0]), "weir-"), Args: Settings{}}
	if err := j.readFlags(unit.Command[1:]); err != nil {
		return j, 0, err
	}
	if j.HTTP, err = readHTTP(j.Args); err != nil {
		return j, 0, err
	}
	metricsPort, err = portOf(j.Args[metricsFlag])
	return j, metricsPort, err
}

// readFlags parses the command line of a built-in job.
func (j *Job) readFlags(flags []string) error {
	for _, flag := range flags {
		key, value, _ := strings.Cut(strings.TrimPrefix(flag, "--"), "=")
		j.Args[key] = value
	}
	interval, err := time.ParseDuration(j.Args[intervalFlag])
	if err != nil {
		return err
	}
	j.Topic = j.Args[topicFlag]
	if j.Interval = Duration(interval); j.Interval == defaultInterval(j.Kind) {
		j.Interval = 0
	}
	return nil
}

// readHTTP returns a job's HTTP settings from its flags, or nil if its web page is not exposed.
func readHTTP(args Settings) (*HTTP, error) {
	if args[httpFlag] == "" {
		return nil, nil
	}
	port, err := portOf(args[httpFlag])
	if port == defaultHTTPPort {
		port = 0
	}
	return &HTTP{Port: port, Access: args[accessFlag]}, err
}

func portOf(address string) (int, error) {
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(port)
}

// args reduces a job's Args to the flags that the user set, and strips any secrets from them.
func (r *recovery) args(index int) {
	c := r.found.Config
	if c.Kafka == nil { // jobs require Kafka
		return
	}
	args := c.Jobs[index].Args
	for key := range c.managedFlags(index, inventory.Cluster{}) {
		delete(args, key)
	}
	at := "jobs[" + strconv.Itoa(index) + "].args"
	r.withoutSecrets(at, args)
	for key, value := range args {
		u, err := url.Parse(value)
		if err != nil || u.User == nil {
			continue
		}
		if _, secret := u.User.Password(); secret {
			u.User = url.User(u.User.Username())
			args[key] = u.String()
			r.note("the password in %s[%q] was omitted from the stack file, but the job needs it to authenticate; add it before you run `ops up`", at, key)
		}
	}
}
