package spark

import (
	"cmp"
	"slices"

	"weir/infra/stack/component/jobs"
	"weir/infra/stack/config"
	"weir/infra/stack/survey"
	"weir/provision/machine/systemd"
	"weir/provision/spark"
)

// Discover does nothing, because Recover recovers the whole section.
func (Component) Discover(*survey.Survey) (complete func()) { return nil }

// Recover recovers the spark section. It lists the workers only if some machines do not run one.
func (Component) Recover(r *survey.Survey) {
	installed := r.MachinesWith(spark.Component)
	if len(installed) == 0 {
		return
	}
	var names, workers []string
	var all []config.Spark
	found := config.Spark{}
	for _, name := range installed {
		found.CheckpointDir = cmp.Or(found.CheckpointDir, spark.CheckpointDir(r.Remains[name].Texts))
		s, master, worker, err := spark.Read(r.Remains[name].Texts)
		if err != nil {
			r.Add(name, "%v", err)
			continue
		}
		if master {
			found.Master = name
		}
		if worker {
			names, workers, all = append(names, name), append(workers, name), append(all, config.Spark{Cores: s.Cores, Memory: s.Memory, Config: s.Config})
		}
	}
	if isDefaultCheckpointDir(r.Found.Config, found.CheckpointDir) {
		found.CheckpointDir = ""
	}
	if len(all) > 0 {
		agreed := survey.Consensus(r, "spark", names, all)
		found.Cores, found.Memory, found.Config = agreed.Cores, agreed.Memory, agreed.Config
	} else { // the jobs need the section even if all workers are lost
		r.Note("none of these machines runs a Spark worker, so the next `ops up` installs one with default settings on each; " +
			"add the workers' machines with --machine, or set spark.workers, spark.cores, spark.memory and spark.config")
	}
	r.WithoutSecrets("spark.config", found.Config)
	machines := r.Found.Config.Machines
	if machines[0].Name == found.Master {
		found.Master = ""
	}
	if len(workers) < len(machines) {
		slices.SortFunc(workers, func(a, b string) int { return r.MachineIndex(a) - r.MachineIndex(b) })
		found.Workers = workers
	}
	r.Found.Config.Spark = &found
}

// Read reconstructs a Spark job. For a user-supplied application, Jar is set to the installed jar's location.
func (runner) Read(name string, unit systemd.Service, texts map[string]string) (config.Job, int, error) {
	s, err := spark.ReadJob(unit, texts)
	if err != nil {
		return config.Job{}, 0, err
	}
	j := config.Job{Name: name, Kind: config.OnSpark, Cores: s.Cores, Memory: s.Memory, DriverMemory: s.DriverMemory, Config: s.Config}
	defaults := spark.Job{}.WithDefaults()
	if j.Cores == defaults.Cores {
		j.Cores = 0
	}
	for value, byDefault := range map[*string]string{&j.Memory: defaults.Memory, &j.DriverMemory: defaults.DriverMemory} {
		if *value == byDefault {
			*value = ""
		}
	}
	if s.Class != builtinClass {
		j.Jar, j.Class, j.Arguments = spark.JarPlace, s.Class, s.Args
		return j, config.FirstMetricsPort + s.Number, nil
	}
	j.Args = config.Settings{}
	return j, config.FirstMetricsPort + s.Number, jobs.ReadFlags(&j, s.Args)
}

func (runner) Installed(unit systemd.Service) bool { return spark.IsJob(unit) }
