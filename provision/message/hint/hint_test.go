package hint_test

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"weir/provision/message/hint"
)

func TestInstruction_AddsVerbOnlyToCommand(t *testing.T) {
	for step, want := range map[string]string{"`ops up`": "run `ops up`", "retry `ops up`": "retry `ops up`", "": ""} {
		if got := hint.Instruction(step); got != want {
			t.Errorf("%q: got %q, want %q", step, got, want)
		}
	}
}

func TestWrap_KeepsCause(t *testing.T) {
	err := fmt.Errorf("broker 2: %w", hint.Wrap(io.EOF, "check %s", "kafka-2"))
	if !errors.Is(err, io.EOF) || !slices.Equal(hint.All(err), []string{"check kafka-2"}) {
		t.Errorf("got %q with the hints %q", err, hint.All(err))
	}
	if err := hint.Wrap(nil, "unused"); err != nil {
		t.Errorf("wrapping nil: got %v", err)
	}
}

func TestMessage_EndsWithDistinctHints(t *testing.T) {
	down := func(name, next string) error { return hint.Wrap(errors.New(name+" is down"), "%s", next) }
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"no hint":       {io.EOF, "EOF"},
		"appended text": {fmt.Errorf("%w; no changes were made", down("a", "start it")), "a is down; no changes were made\nhint: start it"},
		"shared hint":   {errors.Join(down("a", "start it"), down("b", "start it")), "a is down\nb is down\nhint: start it"},
		"common prefix": {errors.Join(down("a", "start"), down("b", "start b")), "a is down\nb is down\nhint: start\nhint: start b"},
		"hidden cause":  {summary{down("a", "start it")}, "it failed"},
	} {
		if got := hint.Message(c.err); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// summary is an error that replaces the text of its cause.
type summary struct{ cause error }

func (summary) Error() string   { return "it failed" }
func (s summary) Unwrap() error { return s.cause }

func TestRender_ReplacesOnlyMarkedCommands(t *testing.T) {
	for text, want := range map[string]string{
		"run `ops up` to start it":         "run `<up>` to start it",
		"run `ops up`\nthen `ops verify`":  "run <up>\nthen <verify>",
		"`ops logs`, then `ops up --yes`":  "`<logs>`, then <up --yes>",
		"eval \"$(`ops env`)\"; pulumi up": "eval \"$(<env>)\"; pulumi up",
		"ops up is not marked":             "ops up is not marked",
		"set `heap`, then run `ops up`":    "set `heap`, then run <up>",
		"`ops up\nis not closed`":          "`ops up\nis not closed`",
	} {
		if got := hint.Render(text, func(c hint.Command) string { return "<" + string(c) + ">" }); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}
