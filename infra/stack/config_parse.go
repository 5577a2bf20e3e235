package stack

import (
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"weir/infra/internal/carry"
	"weir/provision/host"
	"weir/provision/layout"
	"weir/provision/preflight"
	"weir/provision/problem"
)

// Source holds the inputs for parsing a Config.
type Source struct {
	// Stack is the name of the stack, which is also the default cluster name.
	Stack string
	// Cluster is the value of weir:cluster, in YAML or JSON.
	Cluster []byte
	Secrets Secrets
	// Passwords maps usernames to their configured passwords.
	Passwords map[string]Secret
	// KafkaSecrets maps Kafka settings to their secret values. It is nil if the secrets are unknown.
	KafkaSecrets map[string]Secret
	// Root is the project directory, against which relative paths are resolved.
	Root string
	// Home is the directory that ~ expands to. If it is empty, paths that start with ~ are rejected.
	Home string
	// JobPorts maps the stack's existing jobs to their metrics ports, which they keep. See [JobPorts].
	JobPorts map[string]int
	// Exists reports whether a file is readable. If it is nil, every file is assumed to exist.
	Exists func(path string) bool
	// Unpinned allows machines whose host keys are not known yet.
	Unpinned bool
	// Without lists machines to exclude, as if they were not in the config.
	Without []string
}

// Parse parses and validates a cluster's config. The error is a *problem.Error that lists every problem, with
// decoding errors before validation errors.
func Parse(src Source) (Config, error) {
	c, problems := parse(src)
	return c, problems.Err()
}

func parse(src Source) (Config, problem.List) {
	var problems problem.List
	if len(strings.TrimSpace(string(src.Cluster))) == 0 {
		problems.Add("weir:cluster", "is required; add it manually, or generate it with `ops init`")
		return Config{}, problems
	}
	var node yaml.Node
	if err := yaml.Unmarshal(src.Cluster, &node); err != nil {
		problems.Add("weir:cluster", "cannot be parsed: %v", err)
		return Config{}, problems
	}
	return parseNode(src, &node)
}

// parseNode is like parse, but takes an already parsed YAML node.
func parseNode(src Source, node *yaml.Node) (Config, problem.List) {
	if node.Kind == yaml.DocumentNode {
		node = node.Content[0]
	}
	c := Config{Secrets: src.Secrets, Passwords: src.Passwords, KafkaSecrets: src.KafkaSecrets}
	d := decoder{grouped: map[string]string{}}
	d.value("", node, reflect.ValueOf(&c).Elem())
	c.exclude(src.Without)
	check := checker{src: src, config: &c, problems: d.problems, broken: map[string]bool{}}
	for _, p := range d.problems {
		check.broken[p.Path] = true
	}
	check.all()
	check.grouped(d.grouped)
	return c, check.problems
}

// checker validates a Config, fills in its defaults and collects the problems.
type checker struct {
	src      Source
	config   *Config
	problems problem.List
	// broken is the set of paths that failed to decode.
	broken map[string]bool
}

func (c *checker) all() {
	c.name()
	c.loginFallbacks()
	c.machines()
	c.ssh()
	c.containers()
	c.os()
	c.zookeeper()
	c.kafka()
	c.hdfs()
	c.spark()
	c.monitoring()
	c.topics()
	c.jobs()
	c.users()
	c.specs()
}

// add records a problem, unless the value or an enclosing section already failed to decode. Such a value would
// only be reported a second time, as missing.
func (c *checker) add(path, format string, args ...any) {
	for at := path; at != ""; at = at[:max(0, strings.LastIndexAny(at, ".["))] {
		if c.broken[at] {
			return
		}
	}
	c.problems.Add(path, format, args...)
}

func (c *checker) name() {
	cfg := c.config
	switch {
	case cfg.Name == "" && isLabel(c.src.Stack):
		cfg.Name = c.src.Stack
	case cfg.Name == "":
		c.add("name", "is required because the stack name %q is not a valid cluster name; use %s", c.src.Stack, labelRule)
	case cfg.Name == "state" || cfg.Name == "pulumi":
		c.add("name", "%q is a reserved name; choose a different name", cfg.Name)
	case !isLabel(cfg.Name):
		c.add("name", "invalid name %q; use %s", cfg.Name, labelRule)
	}
}

const labelRule = "up to 63 lowercase letters, digits and hyphens, with no leading or trailing hyphen"

var label = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)

func isLabel(s string) bool { return label.MatchString(s) }

// port applies the default to an unset port and checks its range.
func (c *checker) port(path string, port *int, defaultPort int) {
	if *port == 0 && !c.broken[path] {
		*port = defaultPort
	}
	if *port < 0 || *port > 65535 {
		c.add(path, "must be between 1 and 65535, got %d", *port)
	}
}

// remotePath validates the path of a directory on a machine.
func (c *checker) remotePath(path, dir string) {
	if dir != "" && !c.broken[path] {
		layout.CheckPath(path, dir, &c.problems)
	}
}

func (c *checker) userName(path, user string) {
	if user != "" && !c.broken[path] {
		layout.CheckUser(path, user, &c.problems)
	}
}

// localFile makes a local path absolute and checks that the file is readable.
func (c *checker) localFile(path string, file *string) {
	if *file == "" {
		return
	}
	if rest, ok := strings.CutPrefix(*file, "~/"); ok {
		if c.src.Home == "" {
			c.add(path, "cannot expand %q because the home directory is unknown; use an absolute path", *file)
			return
		}
		*file = filepath.Join(c.src.Home, rest)
	} else if !filepath.IsAbs(*file) && c.src.Root != "" {
		*file = filepath.Join(c.src.Root, *file)
	}
	if c.src.Exists != nil && !c.src.Exists(*file) {
		c.add(path, "file %s does not exist or is not readable", *file)
	}
}

// UnmarshalText stores the value as written. Package host validates it.
func (t *Tunable) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New(`must not be empty; specify a value or "keep", or omit the key`)
	}
	*t = Tunable(text)
	return nil
}

func (c *checker) os() {
	c.config.OS.host().Validate("os", &c.problems)
	optional := preflight.Optional()
	for i, name := range c.config.OS.SkipChecks {
		if !slices.Contains(optional, name) {
			c.add(fmt.Sprintf("os.skipChecks[%d]", i), "%q is not a check that can be skipped; must be one of %s", name, strings.Join(optional, ", "))
		}
	}
}

func (o OS) host() (settings host.OS) {
	carry.Over(&settings, o)
	return settings
}

// UnmarshalText parses a duration in Go syntax.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf(`invalid duration %q; use a number with a unit, such as "5s" or "250ms"`, text)
	}
	*d = Duration(v)
	return nil
}

// MarshalText is the inverse of UnmarshalText.
func (d Duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText parses a number of bytes with an optional k, m or g suffix for powers of 1024.
func (b *Bytes) UnmarshalText(text []byte) error {
	digits, shift := strings.ToLower(string(text)), 0
	for i, unit := range []string{"k", "m", "g"} {
		if rest, ok := strings.CutSuffix(digits, unit); ok {
			digits, shift = rest, 10*(i+1)
			break
		}
	}
	n, err := strconv.ParseInt(digits, 10, 63-shift)
	if err != nil || n < 0 {
		return fmt.Errorf(`invalid size %q; use a number of bytes or a value such as "512m" or "2g"`, text)
	}
	*b = Bytes(n << shift)
	return nil
}
