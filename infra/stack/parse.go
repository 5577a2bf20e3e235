package stack

import (
	"weir/infra/internal/component/machines"
	"weir/infra/internal/config"
	"weir/infra/internal/parse"
	"weir/infra/internal/stackfile"
	"weir/provision/problem"
)

// Source holds the inputs for parsing a Config.
type Source = config.Source

// Parse parses and validates a cluster's config. The error is a *problem.Error that lists every problem, with
// decoding errors before validation errors.
func Parse(src Source) (Config, error) { return exported(parse.Cluster(src)) }

// ParseFile parses and validates a complete Pulumi.<stack>.yaml. It checks weir:cluster as Parse does, and also
// reports unencrypted secrets and misspelled keys. Keys in other namespaces are ignored, as are src.Cluster and
// src.Secrets.
//
// Secrets are encrypted in the file, so the returned Config holds placeholders. They are enough to validate the
// SSH settings, but not to log in.
func ParseFile(src Source, file []byte) (Config, error) { return exported(parse.File(src, file)) }

// Without parses the config file again with the given machines excluded. It fails if that would change the role
// of any other machine: an empty list defaults to all machines, and implicit IDs depend on the order of the
// machines.
func (c Config) Without(src Source, file []byte, machines []string) (Config, error) {
	return exported(parse.Without(config.Config(c), src, file, machines))
}

func exported(c config.Config, err error) (Config, error) { return Config(c), err }

// UnknownKeys returns a problem for each config key that the program does not read. The keys are given without
// their namespace.
func UnknownKeys(keys ...string) problem.List { return parse.UnknownKeys(keys...) }

// Located returns a copy of the problems with their line numbers in the Pulumi.<stack>.yaml filled in.
func Located(file []byte, found problem.List) problem.List { return stackfile.Located(file, found) }

// ReadFile returns the content of a stack file. The error is a *problem.Error if the file is too large.
func ReadFile(path string) ([]byte, error) { return stackfile.Read(path) }

// Readable reports whether a file can be opened.
func Readable(path string) bool { return config.Readable(path) }

// UsualKeys lists the default key files in ~/.ssh, in order of preference.
var UsualKeys = machines.UsualKeys
