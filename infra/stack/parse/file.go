package parse

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/include"
	"weir/infra/stack/stackfile"
	"weir/provision/problem"
	"weir/provision/workstation/secretref"
)

// File parses and validates a complete Pulumi.<stack>.yaml. It checks weir:cluster as Cluster does, and also
// reports unencrypted secrets and misspelled keys. Keys in other namespaces are ignored, as are src.Cluster and
// src.Secrets.
//
// Secrets are encrypted in the file, so the returned Config holds placeholders. They are enough to validate the
// SSH settings, but not to log in.
func File(src config.Source, file []byte) (config.Config, error) {
	c, problems := parseFile(src, file)
	return c, problems.Err()
}

func parseFile(src config.Source, file []byte) (config.Config, problem.List) {
	problems := append(stackfile.Conflicts(file), stackfile.BelowSalt(file)...)
	if len(problems) > 0 {
		return config.Config{}, problems
	}
	var doc struct {
		Config yaml.Node `yaml:"config"`
	}
	if err := stackfile.Unmarshal(file, &doc); err != nil {
		if tooLarge, ok := errors.AsType[*problem.Error](err); ok {
			return config.Config{}, tooLarge.Problems
		}
		problems.Add("", "cannot parse Pulumi.%s.yaml: %s", src.Stack, stackfile.ExplainSyntaxError(file, err.Error()))
		return config.Config{}, append(problems, stackfile.CharacterProblems(file, true)...)
	}
	var cluster *yaml.Node
	src.Passwords, src.KafkaSecrets = map[string]config.Secret{}, map[string]config.Secret{}
	for key, value := range stackfile.ConfigPairs(&doc.Config) {
		switch {
		case key == config.KeyCluster:
			cluster = value
		case slices.Contains(config.SecretKeys(), key):
			problems = append(problems, checkSecret(key, value)...)
			src.Secrets.Put(key, config.NewSecret(config.Redacted))
		case config.PasswordOf(key) != "":
			problems = append(problems, checkSecret(key, value)...)
			src.Passwords[config.PasswordOf(key)] = config.NewSecret(config.Redacted)
		case config.SettingOf(key) != "":
			problems = append(problems, checkSecret(key, value)...)
			src.KafkaSecrets[config.SettingOf(key)] = config.NewSecret(config.Redacted)
		case catalog.IsComponentSecret(key):
			problems = append(problems, checkSecret(key, value)...)
		default:
			problems = append(problems, UnknownKeys(key)...)
		}
	}
	if cluster == nil {
		cluster = &yaml.Node{}
		if misspelt := misspeltConfig(file); len(misspelt) > 0 {
			problems = append(problems, misspelt...)
		} else {
			problems.Add(config.Namespace+config.KeyCluster, "is required; add it manually, or generate it with `ops init`")
		}
		return config.Config{}, append(problems, stackfile.CharacterProblems(file, false)...)
	}
	c, found := parseCluster(src, cluster, file)
	for i, p := range found {
		if p.File == "" && p.Line == 0 {
			found[i].Line = stackfile.LineOf(cluster, p.Path)
		}
	}
	if problems = append(problems, found...); len(problems) > 0 {
		problems = append(problems, stackfile.CharacterProblems(file, false)...)
	}
	return c, problems
}

// parseCluster parses the weir:cluster node of a file, and returns the config as the program will receive it.
func parseCluster(src config.Source, cluster *yaml.Node, file []byte) (c config.Config, problems problem.List) {
	if include.Listed(cluster) {
		if c, problems = parseIncluding(src, cluster, "Pulumi."+src.Stack+".yaml"); len(problems) == 0 {
			_, problems = passedCluster(src, file)
		}
	} else if c, problems = parseNode(src, cluster, nil); len(problems) == 0 {
		c, problems = roundTrip(src, c, file)
	}
	return c, problems
}

// misspeltConfig reports top-level keys that look like misspellings of "config". Pulumi silently ignores
// unknown keys.
func misspeltConfig(file []byte) (problems problem.List) {
	var doc yaml.Node
	if yaml.Unmarshal(file, &doc) != nil || len(doc.Content) == 0 || doc.Content[0].Kind != yaml.MappingNode {
		return nil
	}
	for i := 0; i+1 < len(doc.Content[0].Content); i += 2 {
		if key := doc.Content[0].Content[i]; key.Value != "config" && problem.Nearest(key.Value, []string{"config"}) != "" {
			problems = append(problems, problem.Problem{Path: key.Value, Line: key.Line, Message: "unknown key; did you mean config?"})
		}
	}
	return problems
}

// checkSecret accepts an encrypted secret or a reference, which it does not resolve.
func checkSecret(key string, value *yaml.Node) problem.List {
	var problems problem.List
	value = stackfile.ResolveAlias(value)
	var mapping map[string]any
	switch {
	case value.Kind != yaml.MappingNode || len(value.Content) == 0:
		problems.Add(config.Namespace+key, "is not encrypted; remove it from the stack file and run `ops secret set %s`, or replace it with a reference (docs/ssh.md#secret-references)", key)
	case value.Content[0].Value == "secure" && len(value.Content) > 2:
		return problem.List{{Path: config.Namespace + key, Line: value.Content[2].Line, Message: "unexpected key under a secret; move this line and the following ones to the end of " + config.Namespace + config.KeyCluster}}
	case value.Content[0].Value != "secure":
		_ = value.Decode(&mapping) // a mapping with duplicate keys stays empty, and is therefore rejected
		if _, err := secretref.FromMapping(mapping); err != nil {
			return problem.List{{Path: config.Namespace + key, Line: value.Line, Message: err.Error()}}
		}
	}
	return problems
}

// UnknownKeys returns a problem for each config key that the program does not read. The keys are given without
// their namespace.
func UnknownKeys(keys ...string) problem.List {
	known := append(config.SecretKeys(), config.KeyCluster)
	var problems problem.List
	for _, key := range keys {
		if _, below := catalog.Changes()["Config."+key]; below {
			problems.Add(config.Namespace+key, "must be nested under %s%s; increase its indentation", config.Namespace, config.KeyCluster)
		} else if !slices.Contains(known, key) {
			problems.Add(config.Namespace+key, "unknown key; %s", knownKeys(key, known))
		}
	}
	return problems
}

// knownKeys returns the suggestion for an unknown key: the closest valid key if one is similar, and otherwise
// all valid keys.
func knownKeys(key string, known []string) string {
	if near := problem.Nearest(key, known); near != "" {
		return fmt.Sprintf("did you mean %s?", near)
	}
	sorted := slices.Sorted(slices.Values(known))
	return "valid keys are " + strings.Join(sorted, ", ")
}
