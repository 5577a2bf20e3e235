package up

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/catalog"
	"weir/ops/internal/app"
	"weir/ops/internal/app/apptest"
	"weir/ops/internal/drive"
	"weir/ops/internal/drive/event"
	"weir/ops/internal/up/plan"
	"weir/provision/fleet"
	"weir/provision/kafka/data/expiry"
	"weir/provision/network/networktest"
)

// hangUpPort returns the port of a test server that closes every connection immediately.
func hangUpPort(t *testing.T) int { return hangUpPortWithHook(t, func() {}) }

// hangUpPortWithHook is like hangUpPort, but also calls onAccept for each connection.
func hangUpPortWithHook(t *testing.T, onAccept func()) int {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			onAccept()
			c.Close()
		}
	}()
	return l.Addr().(*net.TCPAddr).Port
}

// stackWithMachine returns a stack with the given machine, and a program that sets *changed when it runs
// outside of a preview.
func stackWithMachine(t *testing.T, p drive.Project, machine string, changed *bool) *app.OpenedStack {
	t.Helper()
	config, err := app.ParseConfig(p, "demo", []byte("config:\n  weir:cluster:\n    machines: ["+machine+"]\n    ssh: {agent: true, insecureIgnoreHostKey: true}\n"))
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := json.Marshal(catalog.Inventory(config, p.Root))
	if err != nil {
		t.Fatal(err)
	}
	s, err := drive.New(p, "demo", func(ctx *pulumi.Context) error {
		*changed = *changed || !ctx.DryRun()
		ctx.Export("cluster", pulumi.String(cluster))
		var made struct{ pulumi.ResourceState }
		return ctx.RegisterComponentResource("weir:index:Kafka", "kafka", &made)
	}, func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	s = s.With(func(o *drive.Options) { o.Network = networktest.New(t) })
	return &app.OpenedStack{Stack: s, Config: config}
}

func TestUp_ChangesExistingMachinesOnlyAfterConfirmation_WithPulumi(t *testing.T) {
	p, port := apptest.EngineProject(t), hangUpPort(t)
	for _, c := range []struct {
		answer string
		want   bool
	}{{"y\n", false}, {"yes\n", true}} {
		changed := false
		s := stackWithMachine(t, p, fmt.Sprintf("{name: a, address: 127.0.0.1, port: %d}", port), &changed)
		a, stderr := apptest.WithInput(t, c.answer)
		a.Stack = "demo"
		err := commands{a}.up(t.Context(), s, false, false)
		if changed != c.want || c.want && err != nil || !c.want && !errors.Is(err, app.ErrNothingChanged) {
			t.Errorf("%q: changed %t, %v; want %t", c.answer, changed, err, c.want)
		}
		if s.FollowUp != event.ThisUp {
			t.Errorf("%q: of what an earlier run left it says %q", c.answer, s.FollowUp)
		}
		if want := "create Kafka kafka"; !strings.Contains(stderr.String(), want) {
			t.Errorf("%q: want %q in:\n%s", c.answer, want, stderr)
		}
	}
}

func TestConfirmChanges_PromptsOnlyWhenNeeded_WithPulumi(t *testing.T) {
	const own, container = "{name: a, address: 10.0.0.1}", "{name: a, address: 172.30.77.11, container: true}"
	for _, c := range []struct {
		name, machine, input string
		agreed               bool
		want                 string
		refused              bool
	}{
		{"prompts for existing machines", own, "yes\n", false, "Type yes to confirm:", false},
		{"no prompt with --yes", own, "no\n", true, "", false},
		{"refuses without a terminal", own, "", false, "", true},
		{"no warning with --yes without a terminal", own, "", true, "", false},
		{"no prompt for containers", container, "no\n", false, "", false},
	} {
		a, stderr := apptest.WithInput(t, c.input)
		s := stackWithMachine(t, apptest.EngineProject(t), c.machine, new(bool))
		err := commands{a}.confirmChanges(s, c.agreed, plan.Document{Stack: "demo", Changes: true}, a.Console.NewProgress())
		summary, more, _ := strings.Cut(stderr.String(), "\n")
		if (err != nil) != c.refused || (c.refused && !strings.Contains(err.Error(), "pass --yes")) {
			t.Errorf("%s: got error %v, want a refusal: %t", c.name, err, c.refused)
		}
		if !strings.Contains(more, c.want) || (c.want == "" && more != "") || !strings.HasPrefix(summary, "stack demo: ") {
			t.Errorf("%s: %v; want a summary, and %q, in %q", c.name, err, c.want, stderr)
		}
	}
}

// An irreversible step needs a separate confirmation. Typing yes or passing --yes is not enough.
func TestConfirmFinal_RequiresTypingFinalize_WithPulumi(t *testing.T) {
	d := plan.Document{Stack: "demo", Changes: true, Resources: []plan.Resource{{Plan: fleet.Plan{Order: fleet.Order{Final: "give up ZooKeeper"}}}}}
	for _, c := range []struct {
		name, input string
		agreed      bool
		refused     error
	}{
		{"finalize", "finalize\n", false, nil},
		{"finish, as in earlier releases", "finish\n", false, nil},
		{"yes", "yes\n", false, app.ErrNothingChanged},
		{"--yes", "finalize\n", true, errNotFinished},
		{"no terminal", "", false, errNotFinished},
	} {
		a, _ := apptest.WithInput(t, c.input)
		s := stackWithMachine(t, apptest.EngineProject(t), "{name: a, address: 10.0.0.1}", new(bool))
		err := commands{a}.refuseFinal(s, c.agreed, d)
		if err == nil {
			_, err = commands{a}.confirmFinal(s, d, a.Console.NewProgress())
		}
		if !errors.Is(err, c.refused) {
			t.Errorf("%s: got %v, want %v", c.name, err, c.refused)
		}
	}
}

func TestConfirmChanges_WithoutTerminal(t *testing.T) {
	for name, c := range map[string]struct {
		optedOut, container, yes, needsConsent, deleteData bool
		refusal                                            string
	}{
		"default":                    {refusal: "pass --yes"},
		"--yes":                      {yes: true},
		"requireConfirmation: false": {optedOut: true},
		"container":                  {container: true},
		"expiry in a container":      {container: true, needsConsent: true, refusal: "--yes-delete-data"},
		"expiry with --yes":          {yes: true, needsConsent: true, refusal: "--yes-delete-data"},
		"expiry with consent":        {yes: true, needsConsent: true, deleteData: true},
	} {
		a, stderr := apptest.WithInput(t, "")
		a.Console.Interactive = false
		s := stackWithMachine(t, drive.Project{Root: t.TempDir()}, "{name: a, address: 127.0.0.1}", new(bool))
		s.Config.Machines[0].Container = c.container
		s.Options.ExpireRecords = expiry.ConsentToAll(c.deleteData)
		if c.optedOut {
			s.Config.RequireConfirmation = new(false)
		}
		d := plan.Document{Changes: true, Expiries: []expiry.Expiry{{Topic: "t", Records: 1, TotalRecords: 2, NeedsConsent: c.needsConsent}}}
		if err := (commands{a}).confirmChanges(s, c.yes, d, nil); (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: got %v, want %q", name, err, c.refusal)
		}
		if !strings.Contains(stderr.String(), "expires up to 1 of 2 records in topic t") {
			t.Errorf("%s: the summary omits the expiry:\n%s", name, stderr)
		}
	}
}
