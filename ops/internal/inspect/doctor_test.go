package inspect

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"weir/ops/internal/app/apptest"
	"weir/ops/internal/inspect/doctor"
)

func TestDoctor_ReportsUndecryptableSecrets_WithPulumi(t *testing.T) {
	p := apptest.EngineProject(t)
	t.Setenv("WEIR_ROOT", p.Root)
	ours, err1 := p.Salt(t.Context(), "demo")
	theirs, err2 := p.Salt(t.Context(), "demo") // differs from the first salt because there is no state yet
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	for name, c := range map[string]struct {
		salt string
		want []doctor.Finding
	}{
		"same salt": {theirs, nil},
		"salt from another branch": {ours, []doctor.Finding{{
			Part: "stack", Subject: "secrets", State: doctor.Bad,
			Found: "cannot decrypt secrets in Pulumi.demo.yaml (sshPassword): they were encrypted with a different encryptionsalt, possibly on another Git branch",
			Fix:   "set them again with `ops secret set sshPassword --stack demo`",
		}}},
	} {
		ciphertext := strings.SplitN(theirs, ":", 3)[2] // a salt ends with a ciphertext that was encrypted with it
		file := fmt.Sprintf("encryptionsalt: %s\nconfig:\n  weir:sshPassword:\n    secure: %s\n  weir:cluster:\n    machines: [{name: a, address: 127.0.0.1}]\n    ssh: {insecureIgnoreHostKey: true}\n", c.salt, ciphertext)
		if err := os.WriteFile(p.StackFile("demo"), []byte(file), 0o644); err != nil {
			t.Fatal(err)
		}
		a, _ := apptest.WithInput(t, "")
		a.Stack = "demo"
		var r doctor.Report
		if _, _, err := (commands{a}).loadCluster(t.Context(), &r); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		var got []doctor.Finding
		for _, f := range r.Findings {
			if f.Subject == "secrets" {
				got = append(got, f)
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
