package drive_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/applied"
	"weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/state"
)

const appliedFile = `config:
  weir:cluster:
    machines: [{name: a, address: 192.0.2.1}]
    ssh: {user: alice, agent: true, insecureIgnoreHostKey: true}
    kafka: {mode: kraft}
    include: [shop.yaml]
`

func parsed(t *testing.T, s *drive.Stack) config.Config {
	t.Helper()
	text, _ := os.ReadFile(s.Project.StackFile(s.Name))
	c, err := parse.File(config.Source{Stack: s.Name, Root: s.Project.Root}, text)
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return c
}

// appliedStack returns a stack with a secret and an included file after an update that declared no resources. If recorded is
// false, the update stored no record, as with earlier versions.
func appliedStack(t *testing.T, recorded bool) *drive.Stack {
	p := newProject(t)
	write(t, p.StackFile("demo"), sharedSaltLine(t)+appliedFile)
	write(t, filepath.Join(p.Root, "shop.yaml"), "topics: [{name: orders, config: {retention.ms: 9223372036854775807}}]\n")
	var record applied.Record
	s, _ := newStack(t, p, func(ctx *pulumi.Context) error {
		if text, _ := json.Marshal(record); recorded {
			ctx.Export(applied.Output, pulumi.ToSecret(pulumi.String(text)))
		}
		return declare(ctx)
	})
	err := s.SetSecret(t.Context(), "sudoPassword", "applied password")
	if err == nil {
		record, err = s.Declared(t.Context(), parsed(t, s))
	}
	if err == nil {
		_, err = s.Up(t.Context(), nil)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func wantEdits(t *testing.T, s *drive.Stack, want ...string) {
	t.Helper()
	if got, err := s.UnappliedEdits(t.Context(), parsed(t, s)); err != nil || !slices.Equal(got, want) {
		t.Errorf("got the edits %q, %v; want %q", got, err, want)
	}
}

func TestApplied_IgnoresEditsAndRefreshes(t *testing.T) {
	for name, recorded := range map[string]bool{"record without history": true, "history without record": false} {
		t.Run(name, func(t *testing.T) {
			s := appliedStack(t, recorded)
			before := parsed(t, s)
			wantEdits(t, s)
			if recorded {
				_ = os.RemoveAll(s.Store.HistoryDir())
			}
			write(t, filepath.Join(s.Project.Root, "shop.yaml"), "topics: [{name: orders, config: {retention.ms: 1}}, {name: new, partitions: 2}]\n")
			err := s.SetSecret(t.Context(), "sudoPassword", "edited")
			if _, refreshErr := s.Refresh(t.Context(), nil); err != nil || refreshErr != nil {
				t.Fatal(err, refreshErr)
			}
			wantEdits(t, s, "topics[new]", "topics[orders].config.retention.ms", "weir:sudoPassword")

			text, applied, err := s.LastFile(t.Context())
			if err != nil || !applied || strings.Contains(string(text), "applied password") {
				t.Fatalf("got %s, %t, %v", text, applied, err)
			}
			write(t, s.Project.StackFile(s.Name), string(text))
			wantEdits(t, s)
			secrets, err := s.Secrets(t.Context())
			if got := parsed(t, s).Topics; err != nil || secrets["sudoPassword"] != "applied password" || got[0].Config["retention.ms"] != before.Topics[0].Config["retention.ms"] {
				t.Errorf("got the secrets %v, %v and the topics %+v", secrets, err, got)
			}
			_ = os.RemoveAll(s.Store.HistoryDir())
			if _, err := s.Applied(t.Context()); errors.Is(err, drive.ErrNotRecorded) == recorded {
				t.Errorf("without the history: got %v", err)
			}
		})
	}
}

func TestPartlyApplied_TellsRepairsFromEdits(t *testing.T) {
	s := appliedStack(t, true)
	want := func(after string, want bool) {
		t.Helper()
		if got, err := s.PartlyApplied(t.Context()); got != want || err != nil {
			t.Errorf("after %s: got %t, %v", after, got, err)
		}
	}
	failing, _ := newStack(t, s.Project, func(*pulumi.Context) error { return errors.New("failed") })
	kill := func(run *drive.Stack) {
		_, _ = run.Up(t.Context(), nil)
		_, _ = s.Store.Edit(t.Context(), func(d state.Object) bool {
			d["pending_operations"] = []any{state.Object{"type": "updating", "resource": state.Object{"type": "weir:index:Topic"}}}
			return true
		})
	}
	kill(failing.With(func(o *drive.Options) { o.Repair = &drive.Repair{} }))
	want("a killed repair", false)
	kill(failing)
	want("a killed update that followed the repair", true)

	write(t, filepath.Join(s.Project.Root, "shop.yaml"), "topics: [{name: new}]\n")
	_, _ = failing.Up(t.Context(), nil)
	want("an edit that failed before any change", false)
	write(t, filepath.Join(s.Store.HistoryDir(), "demo-9.history.json"),
		`{"kind": "update", "result": "failed", "resourceChanges": {"update": 1}, "config": {"weir:cluster": {"topics": [{"name": "new"}]}}}`)
	want("an edit that failed between two resources", true)
}

func TestRecord_WithLoginTakesNoOtherEdit(t *testing.T) {
	record := func(cluster string, secrets map[string]string) applied.Record {
		return applied.Record{Config: map[string]json.RawMessage{"weir:cluster": json.RawMessage(cluster)}, Secrets: secrets}
	}
	got := record(`{"kafka":{},"machines":[{"name":"a","address":"1","hostKey":"old"},{"name":"b","address":"2","hostKey":"old"}],"ssh":{"user":"alice"}}`,
		map[string]string{"sshPassword": "alice", "password.shop": "applied"}).
		WithLogin(record(`{"machines":[{"name":"a","address":"1","hostKey":"new","rack":"x"},{"name":"b","address":"3","hostKey":"new"}],"ssh":{"user":"bob"}}`,
			map[string]string{"sshPassword": "bob", "password.shop": "edited"}))
	const want = `{"kafka":{},"machines":[{"address":"1","hostKey":"new","name":"a"},{"address":"2","hostKey":"old","name":"b"}],"ssh":{"user":"bob"}}`
	if string(got.Config["weir:cluster"]) != want || got.Secrets["sshPassword"] != "bob" || got.Secrets["password.shop"] != "applied" {
		t.Errorf("got %s, %v", got.ConfigJSON(), got.Secrets)
	}
}
