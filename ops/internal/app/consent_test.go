package app_test

import (
	"errors"
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/exit"
	"weir/provision/inventory"
)

func TestConfirm_RequiresConsent(t *testing.T) {
	for _, c := range []struct {
		name    string
		consent app.Consent
		input   string
		want    bool
		err     string
	}{
		{"--yes", app.Consent{Yes: true}, "", true, ""},
		{"confirmed at the prompt", app.Consent{}, "yes\n", true, ""},
		{"abbreviated response", app.Consent{}, "y\n", false, "no changes were made"},
		{"no terminal", app.Consent{}, "", false, "pass --yes"},
		{"dry run overrides --yes", app.Consent{Yes: true, DryRun: true}, "", false, ""},
	} {
		a, _ := apptest.WithInput(t, c.input)
		got, err := a.Confirm(&c.consent, "change it")
		if got != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got %t, %v; want %t, %q", c.name, got, err, c.want, c.err)
		}
		var usage exit.UsageError
		if c.input == "" && err != nil && !errors.As(err, &usage) {
			t.Errorf("%s: %v is no mistake in usage, so that the exit code would not be 2", c.name, err)
		}
	}
}

func TestConfirmDeclared_RequiresSecondConfirmation(t *testing.T) {
	cluster := inventory.Cluster{Topics: []inventory.Topic{{Name: "clicks"}}}
	for _, c := range []struct {
		name    string
		topic   string
		consent app.Consent
		input   string
		err     string
	}{
		{"undeclared topic", "other", app.Consent{Yes: true}, "", ""},
		{"--yes alone is not enough", "clicks", app.Consent{Yes: true}, "", "--allow-declared"},
		{"--allow-declared", "clicks", app.Consent{Yes: true, Declared: true}, "", ""},
		{"topic name typed at the prompt", "clicks", app.Consent{}, "clicks\n", ""},
		{"yes typed instead of the topic name", "clicks", app.Consent{}, "yes\n", "no changes were made"},
		{"dry run only warns", "clicks", app.Consent{DryRun: true}, "", ""},
	} {
		a, stderr := apptest.WithInput(t, c.input)
		err := a.ConfirmDeclared(&c.consent, cluster, c.topic, "do it there")
		if (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.err)
		}
		if c.topic == "clicks" && err == nil && !strings.Contains(stderr.String(), "do it there") {
			t.Errorf("%s: what to do instead was not said: %q", c.name, stderr)
		}
	}
}
