package app

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/ops/exit"
)

// placeholder matches an argument placeholder in a usage line, such as TOPIC.
var placeholder = regexp.MustCompile(`\b[A-Z][A-Z-]+\b`)

// AtLeast returns a validator that requires at least n arguments, the first of which must not be empty.
func AtLeast(n int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) > 0 && args[0] == "" {
			return fmt.Errorf("the word after %s is empty; the command is: %s", c.Name(), c.UseLine())
		}
		if len(args) >= n {
			return nil
		}
		example, _, _ := strings.Cut(strings.TrimSpace(c.Example), "\n")
		return fmt.Errorf("something is missing after %s; the command is: %s, for example: %s", strings.Join(append([]string{c.Name()}, args...), " "), c.UseLine(), example)
	}
}

// One requires exactly one argument. If it is missing, the error names its placeholder.
func One(c *cobra.Command, args []string) error {
	switch len(args) {
	case 0:
		return fmt.Errorf("%s is missing; the command is: %s", placeholder.FindString(c.Use), c.UseLine())
	case 1:
		return AtMostOne(c, args)
	}
	return fmt.Errorf("there are %d words in place of one %s; the command is: %s", len(args), placeholder.FindString(c.Use), c.UseLine()) // do not echo the arguments, which may be secrets
}

// AtMostOne accepts at most one argument. It rejects an empty argument, which would select everything.
func AtMostOne(c *cobra.Command, args []string) error {
	if len(args) == 1 && args[0] == "" {
		return fmt.Errorf("%s is empty; the command is: %s", placeholder.FindString(c.Use), c.UseLine())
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
		return errors.New("it is empty")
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
			names = append(names, verb.Name())
		}
		slices.Sort(names)
		text := strings.Join(names, ", ")
		if len(args) > 0 {
			return exit.Usage(fmt.Errorf("%s has no %q; it has %s", c.CommandPath(), args[0], text))
		}
		return exit.Usage(fmt.Errorf("%s needs one of %s", c.CommandPath(), text))
	}
	return c
}
