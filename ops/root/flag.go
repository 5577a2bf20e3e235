package root

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"weir/provision/problem"
)

// flagError adds to the error of a flag which one may be meant, or which values it takes.
func flagError(c *cobra.Command, err error) error {
	if invalid, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		f := invalid.GetFlag()
		if strings.TrimSpace(invalid.GetValue()) == "" {
			return fmt.Errorf("--%s is empty: give it a value, or leave it out", f.Name)
		}
		if want := wanted[f.Value.Type()]; want != "" {
			return fmt.Errorf("--%s is %q: want %s", f.Name, invalid.GetValue(), want)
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

const wholeNumber = "a whole number, without a unit"

// decimal is a flag for whole numbers that may begin with zeros: 010 is ten.
type decimal struct{ pflag.Value }

var leadingZeros = regexp.MustCompile(`^([+-]?)0+([0-9])`)

func (d decimal) Set(text string) error {
	return d.Value.Set(leadingZeros.ReplaceAllString(text, "$1$2"))
}

// list is a flag for several names or numbers, which may have spaces around their commas.
type list struct{ pflag.Value }

var comma = regexp.MustCompile(`\s*,\s*`)

func (l list) Set(text string) error {
	return l.Value.Set(strings.TrimSpace(comma.ReplaceAllString(text, ",")))
}

// asTyped has all flags of a command, and of those below it, take numbers and lists as people type them.
func relaxFlagParsing(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		switch kind := f.Value.Type(); {
		case wanted[kind] == wholeNumber:
			f.Value = decimal{f.Value}
		case strings.HasSuffix(kind, "Slice"):
			f.Value, f.DefValue = list{f.Value}, "" // [] would be shown in the help text
		}
	})
	for _, sub := range c.Commands() {
		relaxFlagParsing(sub)
	}
}

// wanted describes the values of a type of flags.
var wanted = map[string]string{
	"int": wholeNumber, "int32": wholeNumber, "int64": wholeNumber, "duration": "a time with its unit, such as 30s or 5m",
}
