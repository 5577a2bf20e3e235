package root

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/ops/internal/app"
	"weir/provision/problem"
)

// flagError improves a flag parsing error by suggesting a similar flag or describing the expected value.
func flagError(c *cobra.Command, err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		f := invalid.GetFlag()
		if strings.TrimSpace(invalid.GetValue()) == "" {
			return fmt.Errorf("--%s must not be empty", f.Name)
		}
		if want := wanted[f.Value.Type()]; want != "" {
			return fmt.Errorf("invalid value %[2]q for --%[1]s: expected %[3]s", f.Name, invalid.GetValue(), want)
		}
		if kind := f.Value.Type(); kind == "size" || kind == "rate" {
			return fmt.Errorf("invalid value %q for --%s: %w", invalid.GetValue(), f.Name, invalid.Unwrap())
		}
		return err
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}
	var names []string
	c.Flags().VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	if near := problem.Nearest(unknown.GetSpecifiedName(), names); near != "" {
		return fmt.Errorf("%w; did you mean --%s?", err, near)
	}
	return err
}

const wholeNumber = "an integer without a unit"

// decimal is an integer flag value that ignores leading zeros, so that 010 means ten rather than octal eight.
type decimal struct{ pflag.Value }

func (d decimal) Set(text string) error {
	return d.Value.Set(app.TrimLeadingZeros(text))
}

// list is a slice flag value that allows spaces around its commas.
type list struct{ pflag.Value }

var comma = regexp.MustCompile(`\s*,\s*`)

func (l list) Set(text string) error {
	return l.Value.Set(strings.TrimSpace(comma.ReplaceAllString(text, ",")))
}

// relaxFlagParsing wraps the integer and slice flags of c and its subcommands in decimal and list.
func relaxFlagParsing(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		switch kind := f.Value.Type(); {
		case wanted[kind] == wholeNumber:
			f.Value = decimal{f.Value}
		case strings.HasSuffix(kind, "Slice"):
			f.Value, f.DefValue = list{f.Value}, "" // keep "[]" out of the help text
		}
	})
	for _, sub := range c.Commands() {
		relaxFlagParsing(sub)
	}
}

// wanted maps a flag type to a description of its valid values.
var wanted = map[string]string{
	"int": wholeNumber, "int32": wholeNumber, "int64": wholeNumber, "duration": "a duration such as 30s or 5m",
}
