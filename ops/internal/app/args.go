package app

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/ops/internal/exit"
	"weir/provision/message/hint"
)

// placeholder matches an argument placeholder in a usage line, such as TOPIC.
var placeholder = regexp.MustCompile(`\b[A-Z][A-Z-]+\b`)

// AtLeast returns a validator that requires at least n arguments, the first of which must not be empty.
func AtLeast(n int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) > 0 && args[0] == "" {
			return hint.Wrap(fmt.Errorf("the argument to %s must not be empty", c.Name()), "usage: %s", c.UseLine())
		}
		if len(args) >= n {
			return nil
		}
		example, _, _ := strings.Cut(strings.TrimSpace(c.Example), "\n")
		return hint.Wrap(fmt.Errorf("not enough arguments for %q", strings.Join(append([]string{c.Name()}, args...), " ")),
			"usage: %s; example: `%s`", c.UseLine(), example)
	}
}

// ExactlyOne requires exactly one argument. If it is missing, the error names its placeholder.
func ExactlyOne(c *cobra.Command, args []string) error {
	switch len(args) {
	case 0:
		return hint.Wrap(fmt.Errorf("missing argument %s", placeholder.FindString(c.Use)), "usage: %s", c.UseLine())
	case 1:
		return AtMostOne(c, args)
	}
	return hint.Wrap(fmt.Errorf("expected one %s argument, got %d", placeholder.FindString(c.Use), len(args)),
		"usage: %s", c.UseLine()) // do not echo the arguments, which may be secrets
}

// AtMostOne accepts at most one argument. It rejects an empty argument, which would select everything.
func AtMostOne(c *cobra.Command, args []string) error {
	if len(args) == 1 && args[0] == "" {
		return hint.Wrap(fmt.Errorf("%s must not be empty", placeholder.FindString(c.Use)), "usage: %s", c.UseLine())
	}
	return cobra.MaximumNArgs(1)(c, args)
}

// selector is a flag value that selects the objects a command acts on. It must not be empty.
type selector struct{ pflag.Value }

// Selects makes the named flags reject empty values. An empty value usually comes from an unset shell variable,
// and would select everything or the wrong object.
func Selects(flags *pflag.FlagSet, names ...string) {
	for _, name := range names {
		f := flags.Lookup(name)
		f.Value = selector{f.Value}
	}
}

func (s selector) Set(text string) error {
	if text == "" {
		return errors.New("must not be empty")
	}
	return s.Value.Set(text)
}

// Subcommands adds subcommands to c and makes c fail with a usage error if it is run without one.
func Subcommands(c *cobra.Command, verbs ...*cobra.Command) *cobra.Command {
	c.AddCommand(verbs...)
	c.Args = cobra.ArbitraryArgs
	c.RunE = func(c *cobra.Command, args []string) error {
		var names []string
		for _, verb := range c.Commands() {
			if !verb.Hidden {
				names = append(names, verb.Name())
			}
		}
		slices.Sort(names)
		text := strings.Join(names, ", ")
		if len(args) > 0 {
			return exit.Usage(hint.Wrap(fmt.Errorf("unknown command %q for %q", args[0], c.CommandPath()),
				"the available commands are %s", text))
		}
		return exit.Usage(fmt.Errorf("%q requires a subcommand: %s", c.CommandPath(), text))
	}
	return c
}
