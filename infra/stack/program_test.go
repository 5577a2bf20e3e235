package stack

import "testing"

func TestDeclared_RecognizesOldAndNewStates(t *testing.T) {
	const sdk = "project:///../../go/pkg/mod/github.com/pulumi/pulumi/sdk/v3/go/pulumi/run.go#140"
	for _, c := range []struct {
		name  string
		trace []string
		want  bool
	}{
		{"old layout", []string{"project:///infra/stack/program.go#126", "project:///infra/stack/program.go#88", sdk}, true},
		{"old layout, another file", []string{"project:///infra/stack/config_users.go#140", "project:///infra/stack/program.go#88", sdk}, true},
		{"new layout", []string{"project:///infra/internal/component/kafka/declare.go#70", "project:///infra/internal/program/program.go#30", "project:///infra/stack/program.go#50", sdk}, true},
		{"new layout, imported by a custom program", []string{"project:///../weir/infra/internal/component/topics/topics.go#60", "project:///../weir/infra/stack/program.go#50", "project:///main.go#12", sdk}, true},
		{"custom program", []string{"project:///main.go#20", sdk}, false},
		{"custom program in weir's main package", []string{"project:///infra/main.go#20", sdk}, false},
		{"components below this package", []string{"project:///infra/stack/component/kafka/declare.go#70", "project:///infra/stack/program.go#50", sdk}, true},
		{"custom file in package stack", []string{"project:///infra/stack/team.go#20", "project:///infra/main.go#12", sdk}, false},
		{"custom program with the same internal layout", []string{"project:///infra/internal/program/program.go#20", "project:///infra/main.go#12", sdk}, false},
		{"internal package of another module", []string{"project:///team/infra/internal/users.go#20", "project:///infra/stack/program.go#50", sdk}, false},
		{"no trace", nil, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			if got := Declared(c.trace); got != c.want {
				t.Errorf("Declared(%q) = %v, want %v", c.trace, got, c.want)
			}
		})
	}
}
