package program

import "testing"

func TestStackSSHConfig(t *testing.T) {
	for config, want := range map[string]string{
		"":   "",
		"{}": "",
		`{"cluster": "{machines: [{name: a, address: db.invalid}], ssh: {config: ssh.cfg}}"}`: "/project/ssh.cfg",
	} {
		t.Setenv("PULUMI_CONFIG", config)
		if got := StackSSHConfig("/project"); got != want {
			t.Errorf("%s: got %q, want %q", config, got, want)
		}
	}
}
