package app

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestOne_NamesMissingArgument(t *testing.T) {
	c := &cobra.Command{Use: "set NAME"}
	if err := ExactlyOne(c, nil); err == nil || !strings.HasPrefix(err.Error(), "missing argument NAME") {
		t.Errorf("got %v, want what is missing", err)
	}
	if err := ExactlyOne(c, []string{"sudoPassword", "hunter2"}); err == nil || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("got %v, want an error without what may be a secret", err)
	}
	if err := ExactlyOne(c, []string{"sudoPassword"}); err != nil {
		t.Error(err)
	}
}
