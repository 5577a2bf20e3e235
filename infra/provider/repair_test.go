package provider

import (
	"encoding/json"
	"strings"
	"testing"

	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi/sdk/v3/go/common/resource"
	"github.com/pulumi/pulumi/sdk/v3/go/property"

	"weir/infra/provider/internal/update"
)

func propertiesFromJSON(t *testing.T, text string) property.Map {
	t.Helper()
	var values map[string]any
	if err := json.Unmarshal([]byte(text), &values); err != nil {
		t.Fatal(err)
	}
	return resource.FromResourcePropertyMap(resource.NewPropertyMapFromMap(values))
}

func TestRepair_DetectsChangedInputs(t *testing.T) {
	for inputs, want := range map[string]string{
		`{"digest": "X"}`: "software",
		`{"digest": "X", "jar": "/project/app.jar"}`:                                    "software",
		`{"digest": "X", "binary": "/weir/jobs/backup"}`:                                "",
		`{"secrets": {"a": "same", "b": "X"}}`:                                          "secret reference",
		`{"secret": "X"}`:                                                               "secret reference",
		`{"password": "X"}`:                                                             "secret reference",
		`{"connection": {"password": "X"}}`:                                             "",
		`{"tls": {"authority": "ca.pem"}, "authority": {"certificate": "X"}}`:           "the CA in ca.pem",
		`{"tls": {"authority": "ca.pem"}, "certificates": {"a": {"certificate": "X"}}}`: "",
	} {
		was, now := propertiesFromJSON(t, inputs), propertiesFromJSON(t, strings.ReplaceAll(inputs, "X", "Y"))
		if got := changedInput(was, now, "/weir"); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("a change of X in %s: got %q, want %q", inputs, got, want)
		}
		if got := changedInput(was, was, "/weir"); got != "" {
			t.Errorf("unchanged %s: got %q", inputs, got)
		}
	}
}

func TestRepair_SkipsResources(t *testing.T) {
	const (
		renewed    = `"certificates": {"a": {"certificate": "X"}}`
		restartDue = `{"kind": "service", "target": "due"}`
		stopped    = `{"kind": "service", "expected": "enabled, running", "found": "enabled, inactive (dead)"}`
	)
	certificates := &Repair{CertificatesOnly: true}
	certificates.onlyCertificate.Store(driftKey{"a", "service", "due"}, true)
	for _, c := range []struct {
		repair           *Repair
		kind, state      string
		skipped, blocked bool
	}{
		{&Repair{}, "Topic", `{}`, true, false},
		{&Repair{}, "Topic", `{"unreachable": "no broker"}`, false, false},
		{&Repair{RevertTopics: true}, "Topic", `{}`, false, false},
		{&Repair{RevertTopics: true, KeepTopics: []string{"other"}}, "Topic", `{"name": "t"}`, false, false},
		{&Repair{RevertTopics: true, KeepTopics: []string{"t"}}, "Topic", `{"name": "t"}`, true, false},
		{&Repair{}, "Kafka", `{}`, false, false},
		{certificates, "Topic", `{"unreachable": "no broker"}`, true, false},
		{certificates, "Job", `{"drift": {"a": [` + stopped + `]}}`, true, false},
		{certificates, "Job", `{"login": {"certificate": {"certificate": "X"}}}`, false, false},
		{certificates, "Job", `{"login": {"identity": "X"}}`, false, false},
		{certificates, "Kafka", `{` + renewed + `}`, false, false},
		{certificates, "Kafka", `{"drift": {"a": [` + restartDue + `]}}`, false, false},
		{certificates, "Kafka", `{"drift": {"a": [` + restartDue + `], "b": [` + stopped + `]}}`, true, true},
		{certificates, "Kafka", `{` + renewed + `, "machines": {"b": {"unreachable": "timeout"}}}`, true, true},
	} {
		blocked := false
		c.repair.OnBlocked = func(string) { blocked = true }
		skipped := c.repair.skips(p.DiffRequest{
			Urn:   resource.URN("urn:pulumi:prod::weir::weir:index:" + c.kind + "::x"),
			State: propertiesFromJSON(t, c.state), Inputs: propertiesFromJSON(t, strings.ReplaceAll(c.state, "X", "Y")),
		}, registered(t, &Env{Options: Options{Repair: c.repair}}).kinds[update.Kind(c.kind)])
		if skipped != c.skipped || blocked != c.blocked {
			t.Errorf("%+v: skipped %t, blocked %t", c, skipped, blocked)
		}
	}
}
