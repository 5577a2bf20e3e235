package parse

import (
	"cmp"
	"io/fs"
	"slices"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/config"
	"weir/infra/stack/include"
	"weir/infra/stack/stackfile"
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
		flat, err := fileWith(merged)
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

// Merged returns the JSON of a valid weir:cluster with the entries of its included files, as they were parsed.
func Merged(cluster string, files []config.IncludedFile) (string, error) {
	if len(files) == 0 {
		return cluster, nil
	}
	var node yaml.Node
	if err := yaml.Unmarshal([]byte(cluster), &node); err != nil {
		return "", err
	}
	merged, _, problems := include.Merge(node.Content[0], "", func(name string) ([]byte, error) {
		if i := slices.IndexFunc(files, func(f config.IncludedFile) bool { return f.Name == name }); i >= 0 {
			return files[i].Text, nil
		}
		return nil, fs.ErrNotExist
	})
	flat, err := fileWith(merged)
	if err := cmp.Or(problems.Err(), err); err != nil {
		return "", err
	}
	cluster, problems = passedCluster(config.Source{}, flat)
	return cluster, problems.Err()
}

// fileWith returns a stack file that has only a cluster.
func fileWith(cluster *yaml.Node) ([]byte, error) {
	return yaml.Marshal(map[string]any{"config": map[string]any{config.Namespace + config.KeyCluster: cluster}})
}
