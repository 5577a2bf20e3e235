package parse

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/common/encoding"
	pulumi "github.com/pulumi/pulumi/sdk/v3/go/common/resource/config"
	"github.com/pulumi/pulumi/sdk/v3/go/common/workspace"

	"weir/infra/stack/catalog"
	"weir/infra/stack/component"
	"weir/infra/stack/config"
	"weir/infra/stack/validate"
	"weir/provision/problem"
)

// roundTrip returns the config as the program will receive it. Pulumi normalizes YAML numbers and dates, for
// example 3.0 to 3, so the file is passed through Pulumi's own parser. Settings whose meaning would change are
// reported as problems.
func roundTrip(src config.Source, written config.Config, file []byte) (config.Config, problem.List) {
	text, problems := passedCluster(src, file)
	if len(problems) > 0 {
		return written, problems
	}
	src.Cluster = []byte(text)
	passed, found := parse(src)
	arrives := catalog.Settings(passed)
	for at, settings := range catalog.Settings(written) {
		for _, name := range slices.Sorted(maps.Keys(settings.Values)) {
			value, now := settings.Values[name], arrives[at].Values[name]
			if value != now && !equivalent(settings, name, value, now) {
				problems.Add(fmt.Sprintf("%s[%q]", at, name), "Pulumi would convert %s to %s; quote it: %q", value, now, value)
			}
		}
	}
	if len(problems) == 0 {
		return passed, found
	}
	slices.SortFunc(problems, func(a, b problem.Problem) int { return strings.Compare(a.Path, b.Path) })
	return written, problems
}

// passedCluster returns the value of weir:cluster that Pulumi passes to the program.
func passedCluster(src config.Source, file []byte) (string, problem.List) {
	var problems problem.List
	const name = "weir"
	project := &workspace.Project{Name: name}
	read, err := workspace.LoadProjectStackBytes(nil, project, file, src.Stack, encoding.YAML)
	if err != nil {
		problems.Add("", "Pulumi cannot parse Pulumi.%s.yaml: %v", src.Stack, err)
		return "", problems
	}
	text, err := read.Config[pulumi.MustMakeKey(name, config.KeyCluster)].Value(pulumi.NopDecrypter)
	if err != nil {
		problems.Add(config.Namespace+config.KeyCluster, "cannot be parsed by Pulumi: %v", err)
		return "", problems
	}
	return text, nil
}

// checkGrouped rejects digit separators in string settings. YAML parses them as numbers, so a rack named 1_0 would
// become 10.
func checkGrouped(c *validate.Checker, written map[string]string) {
	all := catalog.Settings(*c.Config)
	for _, at := range slices.Sorted(maps.Keys(all)) {
		settings := all[at]
		for _, name := range slices.Sorted(maps.Keys(settings.Values)) {
			was, ok := written[config.JoinPath(at, name)]
			if ok && settings.Textual != nil && settings.Textual(name) {
				c.Add(config.JoinPath(at, name), "YAML parses %s as the number %s; quote it: %q", was, settings.Values[name], was)
			}
		}
	}
}

// equivalent reports whether two spellings of a number or boolean are equivalent. It is always false for string
// settings.
func equivalent(s component.Settings, name, a, b string) bool {
	if s.Textual != nil && s.Textual(name) {
		return false
	}
	x, errX := strconv.ParseFloat(a, 64)
	y, errY := strconv.ParseFloat(b, 64)
	return strings.EqualFold(a, b) || errX == nil && errY == nil && x == y
}
