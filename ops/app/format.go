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
	"weir/ops/ui/table"
)

// Incomplete returns the error of a command that printed only a part, as some machines did not
// answer.
func Incomplete(problems []string) error {
	if len(problems) == 0 {
		return nil
	}
	return errors.New("incomplete, as some did not answer: " + strings.Join(problems, "; "))
}

// Format is the format of a result: --output.
type Format string

const (
	Table Format = "table" // for people
	JSON  Format = "json"  // for programs
	YAML  Format = "yaml"  // the same fields, for either

	Markdown Format = "markdown" // for a comment on a change
)

func (f *Format) String() string { return string(*f) }

// Type returns the value's name in help texts.
func (f *Format) Type() string { return "format" }

// Set refuses unknown formats.
func (f *Format) Set(s string) error {
	if s != string(Table) && s != string(JSON) {
		return fmt.Errorf("want %s or %s", Table, JSON)
	}
	*f = Format(s)
	return nil
}

// choice accepts one of several formats.
type choice struct {
	*Format
	of []string
}

// Set refuses unknown formats.
func (f choice) Set(s string) error {
	if !slices.Contains(f.of, s) {
		return fmt.Errorf("want %s or %s", strings.Join(f.of[:len(f.of)-1], ", "), f.of[len(f.of)-1])
	}
	*f.Format = Format(s)
	return nil
}

// OutputFlag adds --output for a table, JSON or YAML.
func OutputFlag(c *cobra.Command) *Format { return OutputIn(c, Table, JSON, YAML) }

// OutputIn adds --output for these formats, of which the first is the default.
func OutputIn(c *cobra.Command, formats ...Format) *Format {
	f := choice{Format: new(formats[0])}
	for _, one := range formats {
		f.of = append(f.of, string(one))
	}
	last := len(f.of) - 1
	c.Flags().VarP(f, "output", "o", strings.Join(f.of[:last], ", ")+" or "+f.of[last])
	_ = c.RegisterFlagCompletionFunc("output", cobra.FixedCompletions(f.of, cobra.ShellCompDirectiveNoFileComp))
	return f.Format
}

// Show prints data in a format, with the commands in its texts completed.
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

// ShowRaw prints data as JSON or YAML, its texts as they are: those of other programs.
func (a *App) ShowRaw(f Format, data any) error {
	if f == YAML {
		return indent.YAML(a.Console.Out, data)
	}
	return indent.JSON(a.Console.Out, data)
}

// JSON returns data as JSON, with the commands in its texts completed.
func (a *App) JSON(data any) ([]byte, error) {
	var text bytes.Buffer
	err := indent.JSON(&text, data)
	return indent.MapStrings(text.Bytes(), a.ExpandCommands), err
}

// ForPeople prints a text, with the commands in it completed.
func (a *App) PrintText(write func(io.Writer, table.Style) error) error {
	var text strings.Builder
	err := write(&text, a.Console.OutStyle)
	_, writeErr := io.WriteString(a.Console.Out, a.ExpandCommands(text.String()))
	return errors.Join(err, writeErr)
}

// BeginDocument separates YAML documents.
func (a *App) BeginDocument(f string) {
	if f == string(YAML) {
		fmt.Fprintln(a.Console.Out, "---")
	}
}

// Typed completes the commands of ops in a text, so that they work as printed, for the same
// cluster.
func (a *App) ExpandCommands(text string) string {
	if a.Console.Typed == nil {
		return text
	}
	return a.Console.Typed(text)
}
