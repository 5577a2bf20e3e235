package jobs

import (
	"cmp"
	"maps"
	"path"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/carry"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/stack/validate"
	"weir/infra/weir"
	"weir/provision/inventory"
	"weir/provision/job"
	"weir/provision/kafka"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// native runs one of weir's programs as a systemd service.
type native struct{}

func (native) Runs(j config.Job) bool {
	return j.Kind == config.Producer || j.Kind == config.Popularity
}

func (native) Validate(c *validate.Checker, path string, j *config.Job) {
	checkHTTP(c, path+".http", j)
}

// Program returns the binary for the architecture of the job's machine.
func (native) Program(c config.Config, j config.Job) string {
	arch := runtime.GOARCH
	for _, m := range c.Machines {
		if m.Name == j.Machine {
			arch = config.Architecture(m)
		}
	}
	return filepath.Join("jobs", "linux-"+arch, "weir-"+j.Kind)
}

// binaryPath returns the local path of the binary that is sent to the job's machine.
func binaryPath(c config.Config, root string, j config.Job) string {
	return Locate(root, native{}.Program(c, j))
}

func (native) Flags(c config.Config, index int) map[string]string {
	j := c.Jobs[index]
	flags := map[string]string{MetricsFlag: c.MetricsAddress(index)}
	if j.Kind == config.Popularity {
		maps.Copy(flags, calculatorFlags(c, j))
	}
	if j.HTTP != nil {
		flags[httpFlag], flags[accessFlag] = ":"+strconv.Itoa(j.HTTP.Port), j.HTTP.Access
	}
	if v, _ := kafka.LookUp(cmp.Or(c.Kafka.Version, kafka.DefaultVersion)); !v.Negotiates {
		flags["kafka-version"] = v.Name
	}
	return flags
}

func (native) State(c config.Config, index int) (machine.State, error) {
	return job.State(specOf(c, c.Jobs[index], portsOf(c, index)))
}

func (native) Describe(c config.Config, index int, entry *inventory.Job) {
	entry.MetricsAddress, entry.Page = c.MetricsAddress(index), page(c, c.Jobs[index])
}

func (native) StoredPort(r Stored) (port int, ok bool) {
	if r.Type != "weir:index:Job" {
		return 0, false
	}
	for _, arg := range r.Inputs.Args {
		if address, found := strings.CutPrefix(arg, "--"+MetricsFlag+"="); found {
			port, _ = portOf(address)
			ok = true
		}
	}
	return port, ok
}

// Installed accepts any unit, because the platforms' runners are consulted first.
func (native) Installed(systemd.Service) bool { return true }

func (native) Read(name string, unit systemd.Service, _ map[string]string) (j config.Job, metricsPort int, err error) {
	j = config.Job{Name: name, Kind: strings.TrimPrefix(path.Base(unit.Command[0]), "weir-"), Args: config.Settings{}}
	if err := ReadFlags(&j, unit.Command[1:]); err != nil {
		return j, 0, err
	}
	if j.HTTP, err = readHTTP(j.Args); err != nil {
		return j, 0, err
	}
	metricsPort, err = portOf(j.Args[MetricsFlag])
	return j, metricsPort, err
}

// ManifestPrefix is the prefix of a job's component name in its manifest.
const ManifestPrefix = "job-"

// portsOf returns the ports on which a job listens.
func portsOf(c config.Config, index int) []int {
	if h := c.Jobs[index].HTTP; h != nil {
		return []int{c.MetricsPort(index), h.Port}
	}
	return []int{c.MetricsPort(index)}
}

// specOf returns the spec for one of weir's built-in jobs.
func specOf(c config.Config, j config.Job, ports []int) job.Spec {
	s := job.Spec{
		Cluster: c.Name, Binary: "bin/weir-" + j.Kind, Ports: ports,
		Release: machine.Release{Name: ManifestPrefix + j.Name, Root: config.SoftwareRoot + "jobs/" + j.Name},
	}
	carry.Copy(&s, j)
	return s
}

// declareNativeJobs declares the native jobs in the jobs section.
func declareNativeJobs(d *declare.Declaration) error {
	return DeclareEach(d, native{}, func(index int, flags []string) error {
		j := d.Config.Jobs[index]
		extra := job.Spec{Secret: d.Config.JobSecrets[j.Name].Reveal()}
		return DeclareNative(d, ImpliedJob{Job: j, Ports: portsOf(d.Config, index), Extra: extra}, flags, d.Entities...)
	})
}

// DeclareNative declares a built-in job with the given flags.
func DeclareNative(d *declare.Declaration, of ImpliedJob, flags []string, depends ...pulumi.Resource) error {
	j := of.Job
	args := &weir.JobArgs{
		Connection: d.Connection(j.Machine), Binary: pulumi.String(binaryPath(d.Config, d.Root, j)), Args: pulumi.ToStringArray(flags), Login: d.Login(j),
		Secret: declare.Secret(of.Extra.Secret),
	}
	if len(of.Extra.Secrets) > 0 {
		args.Secrets = pulumi.ToSecret(pulumi.ToStringMap(of.Extra.Secrets)).(pulumi.StringMapOutput)
	}
	carry.Copy(args, of.spec(d.Config))
	program, err := weir.NewJob(d.Context, d.Name(j.Name), args, d.Options(j.Machine, depends...)...)
	if err == nil {
		d.OutputDependencies = append(d.OutputDependencies, program.URN())
	}
	return err
}
