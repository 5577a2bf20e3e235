package inspect

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestPost_SendsJSON(t *testing.T) {
	var got struct {
		Cluster string
		Healthy bool
	}
	status := http.StatusAccepted
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&got); err != nil || r.Method != http.MethodPost || r.Header.Get("Content-Type") != "application/json" {
			t.Errorf("%s %v: %v", r.Method, r.Header, err)
		}
		w.WriteHeader(status)
	}))
	defer server.Close()
	to := server.URL + "/token-of-somebody"
	if err := post(t.Context(), to, []byte(`{"cluster": "prod", "healthy": false}`)); err != nil || got.Cluster != "prod" || got.Healthy {
		t.Errorf("got %+v, %v", got, err)
	}
	status = http.StatusForbidden
	if err := post(t.Context(), to, []byte("{}")); err == nil || !strings.Contains(err.Error(), "403") {
		t.Errorf("a refusal is %v", err)
	}
	server.Close()
	if err := post(t.Context(), to, []byte("{}")); err == nil || strings.Contains(err.Error(), "token") {
		t.Errorf("no answer is %v; want an error without the URL", err)
	}
}

func TestWebhook_RequiresHTTPURL(t *testing.T) {
	for text, valid := range map[string]bool{"": true, "https://example.org/a?b=c": true, "http://10.0.0.1:8080": true, "example.org": false, "file:///etc/passwd": false, "https://": false} {
		if err := webhook(text).validate(); (err == nil) != valid {
			t.Errorf("%q: %v", text, err)
		}
	}
}
