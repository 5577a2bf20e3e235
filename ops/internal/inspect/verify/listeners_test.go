package verify

import (
	"strings"
	"testing"
)

func TestConnectScript_RunsInShell(t *testing.T) {
	out, errs, err := sh(t, connectScript([]string{"127.0.0.1:1"}, connectLimit), "")
	if err != nil || strings.TrimSpace(out) != "tried" {
		t.Errorf("a closed port: got %q, %q, %v, want that it was tried in vain", out, errs, err)
	}
	open := listenOn(t)
	if out, _, err = sh(t, connectScript([]string{open, "127.0.0.1:1"}, connectLimit), ""); err != nil || out != "tried\n"+open+"\n" {
		t.Errorf("an open port: got %q, %v", out, err)
	}
}
