// Package parse turns a stack file into a complete, valid config. It decodes the YAML strictly, and lets each
// component validate its section.
package parse

import (
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/include"
	"weir/infra/stack/stackfile"
	"weir/infra/stack/validate"
	"weir/provision/problem"
)

// Cluster parses and validates a cluster's config. The error is a *problem.Error that lists every problem, with
// decoding errors before validation errors.
func Cluster(src config.Source) (config.Config, error) {
	c, problems := parse(src)
	return c, problems.Err()
}

func parse(src config.Source) (config.Config, problem.List) {
	var problems problem.List
	if len(strings.TrimSpace(string(src.Cluster))) == 0 {
		problems.Add("weir:cluster", "is required; generate it with `ops init %s --containers 3`, or with --machine for your own machines; "+
			`in a clone of weir, eval "$(make env)" prepares the stack local`, src.Stack)
		return config.Config{}, problems
	}
	var node yaml.Node
	if err := stackfile.Unmarshal(src.Cluster, &node); err != nil {
		problems.Add("weir:cluster", "cannot be parsed: %v", err)
		return config.Config{}, problems
	}
	cluster := &node
	if node.Kind == yaml.DocumentNode {
		cluster = node.Content[0]
	}
	if include.Listed(cluster) {
		return parseIncluding(src, cluster, "")
	}
	return parseNode(src, cluster, nil)
}

// parseNode is like parse, but takes an already parsed YAML node, into which the given files have been merged.
func parseNode(src config.Source, node *yaml.Node, included []config.IncludedFile) (config.Config, problem.List) {
	c := config.Config{Secrets: src.Secrets, Passwords: src.Passwords, KafkaSecrets: src.KafkaSecrets, Root: src.Root, Offline: src.Offline, Included: included}
	d := decoder{grouped: map[string]string{}}
	d.value("", node, reflect.ValueOf(&c).Elem())
	exclude(&c, src.Without)
	decoding := requireKnown(d.problems, src.Unknown)
	check := validate.Checker{Source: src, Config: &c, Problems: slices.Clone(decoding), Undecodable: map[string]bool{}}
	for _, p := range decoding {
		check.Undecodable[p.Path] = true
	}
	for _, path := range src.Unknown {
		check.Undecodable[path] = true
	}
	checkComponents(&check)
	checkGrouped(&check, d.grouped)
	return c, append(decoding, withoutUnknown(check.Problems[len(decoding):], src.Unknown)...)
}

// checkComponents lets each component validate its section. The provision packages validate their specs only if
// there are no other problems. This keeps component-specific rules in one place, while still reporting them
// before anything is modified.
func checkComponents(c *validate.Checker) {
	for _, comp := range catalog.Configured(*c.Config) {
		comp.Validate(c)
	}
	if len(c.Problems) > 0 {
		return
	}
	for _, server := range catalog.ConfiguredServers(*c.Config) {
		server.ValidateSpec(c)
	}
}
