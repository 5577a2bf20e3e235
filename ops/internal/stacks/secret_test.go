package stacks

import (
	"strings"
	"testing"

	"weir/ops/internal/app"
	"weir/ops/internal/ui"
)

func TestReadSecret_StripsNewlineAndBOM(t *testing.T) {
	for name, in := range map[string]string{
		"CRLF": "Secret-123\r\n", "LF": "Secret-123\n", "no line ending": "Secret-123", "byte order mark": "\ufeffSecret-123\r\n",
	} {
		a := commands{App: &app.App{Console: &ui.Console{In: strings.NewReader(in)}}}
		for _, secret := range []string{"sshPassword", "password.shop"} {
			a.Console.In = strings.NewReader(in)
			if got, err := a.readSecret(secret); err != nil || got != "Secret-123" {
				t.Errorf("%s: %s became %q, %v", name, secret, got, err)
			}
		}
	}
	a := commands{App: &app.App{Console: &ui.Console{In: strings.NewReader(" two words \n")}}}
	if got, err := a.readSecret("sudoPassword"); err != nil || got != " two words " {
		t.Errorf("got %q, %v; want the spaces kept", got, err)
	}
}
