package cli

import (
	"slices"
	"testing"
)

func TestCLI_DropsUserPulumiVariables(t *testing.T) {
	theirs := []string{"HOME=/root", "PULUMI_CONFIG_PASSPHRASE=theirs", "PULUMI_DEBUG_PROVIDERS=weir:1", "WEIR_CACHE=/cache"}
	if got, want := withoutPulumiVars(theirs), []string{"HOME=/root", "WEIR_CACHE=/cache"}; !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	c := &CLI{Variables: []Variable{{"PULUMI_HOME", "ours"}}}
	if with := c.With(Variable{"A", "b"}); len(with.Variables) != 2 || len(c.Variables) != 1 {
		t.Errorf("With changed the CLI that it was asked of: %v", c.Variables)
	}
}
