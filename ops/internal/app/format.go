package app

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"weir/ops/internal/indent"
	"weir/ops/internal/ui/table"
)

// Incomplete returns the error for a command whose output is partial because some machines did not respond. It
// returns nil if there are no problems.
func Incomplete(problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	return errors.New("the output is incomplete because some requests failed: " + strings.Join(problems, "; "))
}

// Format is an output format, selected with --output.
type Format string

const (
	Table Format = "table" // human-readable
	JSON  Format = "json"  // machine-readable
	YAML  Format = "yaml"  // same fields as JSON

	Markdown Format = "markdown" // for pull request comments
)

func (f *Format) String() string { return string(*f) }

// Type returns the name of the flag's value in help text.
func (f *Format) Type() string { return "format" }

// Set implements pflag.Value. It rejects unknown formats.
func (f *Format) Set(s string) error {
	if s != string(Table) && s != string(JSON) {
		return fmt.Errorf("must be %s or %s", Table, JSON)
	}
	*f = Format(s)
	return nil
}

// choice is a Format flag that accepts a given set of formats.
type choice struct {
	*Format
	of []string
}

// Set implements pflag.Value. It rejects formats that are not in the set.
func (f choice) Set(s string) error {
	if !slices.Contains(f.of, s) {
		return fmt.Errorf("must be %s or %s", strings.Join(f.of[:len(f.of)-1], ", "), f.of[len(f.of)-1])
	}
	*f.Format = Format(s)
	return nil
}

// OutputFlag adds an --output flag that accepts table, json and yaml.
func OutputFlag(c *cobra.Command) *Format { return OutputIn(c, Table, JSON, YAML) }

// OutputIn adds an --output flag that accepts the given formats. The first is the default.
func OutputIn(c *cobra.Command, formats ...Format) *Format {
	f := choice{Format: new(formats[0])}
	for _, one := range formats {
		f.of = append(f.of, string(one))
	}
	last := len(f.of) - 1
	c.Flags().VarP(f, "output", "o", "output format: "+strings.Join(f.of[:last], ", ")+" or "+f.of[last])
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(f.of, cobra.ShellCompDirectiveNoFileComp))
	return f.Format
}

// Show prints data in format f, calling writeText for the human-readable formats. Any ops commands in the
// output are expanded with ExpandCommands.
func (a *App) Show(f Format, data any, writeText func(io.Writer, table.Style) error) error {
	if f != JSON && f != YAML {
		return a.PrintText(writeText)
	}
	text, err := a.JSON(data)
	if err != nil {
		return err
	}
	return a.ShowRaw(f, json.RawMessage(text))
}

// ShowRaw prints data as JSON or YAML without expanding commands. Use it for text that comes from other
// programs.
func (a *App) ShowRaw(f Format, data any) error {
	if f == YAML {
		return indent.YAML(a.Console.Out, data)
	}
	return indent.JSON(a.Console.Out, data)
}

// JSON encodes data as JSON, expanding any ops commands in its strings.
func (a *App) JSON(data any) ([]byte, error) {
	var text bytes.Buffer
	err := indent.JSON(&text, data)
	return indent.MapStrings(text.Bytes(), a.ExpandCommands), err
}

// PrintText prints the output of write, expanding any ops commands in it.
func (a *App) PrintText(write func(io.Writer, table.Style) error) error {
	var text strings.Builder
	err := write(&text, a.Console.OutStyle)
	_, writeErr := io.WriteString(a.Console.Out, a.ExpandCommands(text.String()))
	return errors.Join(err, writeErr)
}

// BeginDocument prints a document separator if the format is YAML.
func (a *App) BeginDocument(f string) {
	if f == string(YAML) {
		fmt.Fprintln(a.Console.Out, "---")
	}
}

// ExpandCommands rewrites the ops commands mentioned in text so that they can be run as printed and act on the
// same cluster.
func (a *App) ExpandCommands(text string) string {
	if a.Console.ExpandCommands == nil {
		return text
	}
	return a.Console.ExpandCommands(text)
}
