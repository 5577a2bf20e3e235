package webtest

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestViolations_DetectsUnnamedButton_WithChromium(t *testing.T) {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		_, _ = w.Write([]byte(`<html lang="en"><title>a page</title><button></button>`))
	}))
	t.Cleanup(s.Close)
	b := Open(t, 800, "127.0.0.1")
	b.Navigate(s.URL)
	if found := b.Violations(); !strings.Contains(found, "button-name") {
		t.Errorf("a button without a name is no barrier; found are %q", found)
	}
}
