package parse

import (
	"slices"

	"gopkg.in/yaml.v3"

	"weir/infra/internal/config"
	"weir/infra/internal/include"
	"weir/infra/internal/stackfile"
	"weir/provision/problem"
)

// parseIncluding is like parseNode for a cluster that includes files. Pulumi never sees those files, so the merged
// cluster is passed through its parser here. Otherwise, moving a topic would change a setting from 0.5 to 0.50.
func parseIncluding(src config.Source, cluster *yaml.Node, stackFile string) (config.Config, problem.List) {
	read := src.ReadIncluded
	if read == nil {
		read = include.Dir(src.Root)
	}
	merged, files, problems := include.Merge(cluster, stackFile, read)
	if len(problems) > 0 {
		return config.Config{}, problems
	}
	c, problems := parseNode(src, merged, files)
	if len(problems) == 0 {
		flat, err := yaml.Marshal(map[string]any{"config": map[string]any{config.Namespace + config.KeyCluster: merged}})
		if err != nil {
			problems.Add("include", "cannot merge the files: %v", err)
			return c, problems
		}
		c, problems = roundTrip(src, c, flat)
	}
	if c.Included = files; len(problems) == 0 {
		problems = include.CheckConfined(c)
	}
	problems = include.Locate(files, problems)
	for _, file := range files {
		c.Include = append(c.Include, file.Name)
		if slices.ContainsFunc(problems, func(p problem.Problem) bool { return p.File == file.Name }) {
			for _, p := range stackfile.CharacterProblems(file.Text, false) {
				p.File = file.Name
				problems = append(problems, p)
			}
		}
	}
	return c, problems
}
