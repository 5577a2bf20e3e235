package web

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestEmbed_OnlyListedOriginsMayFrame(t *testing.T) {
	for origins, want := range map[string]string{"": "'none'", "https://a.example  http://b.example:81": "https://a.example http://b.example:81"} {
		s := server()
		var err error
		if s.Origins, err = ParseOrigins(origins); err != nil {
			t.Fatal(err)
		}
		h := s.Local()
		if csp := get(t, h, "localhost", "/embed").Header().Get("Content-Security-Policy"); !strings.HasSuffix(csp, "frame-ancestors "+want) {
			t.Errorf("%q: got %s", origins, csp)
		}
		if csp := get(t, h, "localhost", "/").Header().Get("Content-Security-Policy"); !strings.HasSuffix(csp, "frame-ancestors 'none'") {
			t.Errorf("the page itself may be framed: %s", csp)
		}
	}
	for _, origins := range []string{"forum.example", "https://a.example/path", "https://a.example;script-src", "*", "'self'"} {
		if _, err := ParseOrigins(origins); err == nil {
			t.Errorf("%q was taken", origins)
		}
	}
}

func TestAPI_OnlyListedOriginsMayReadPublicRanking(t *testing.T) {
	public := server()
	public.Origins = Origins{"https://Forum.example:443", "http://b.example:81", "https://*.c.example"}
	private := server()
	private.Origins = public.Origins
	private.Login = NewLogin("token", time.Now)
	allows := func(h http.Handler, origin string) bool {
		r := httptest.NewRequest(http.MethodGet, "http://localhost/v1/top", nil)
		r.Header.Set("Origin", origin)
		r.Header.Set("Authorization", "Bearer token")
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		if w.Code != http.StatusOK {
			t.Errorf("%s: got status %d, want 200", origin, w.Code)
		}
		return w.Header().Get("Access-Control-Allow-Origin") == origin
	}
	for origin, want := range map[string]bool{
		"https://forum.example": true, "http://b.example:81": true, "https://www.c.example": true,
		"http://forum.example": false, "https://forum.example.org": false, "http://b.example": false, "null": false,
		"https://c.example": false, "https://abc.example": false, "http://www.c.example": false,
	} {
		if got := allows(public.Remote(), origin); got != want {
			t.Errorf("%s: got access %t, want %t", origin, got, want)
		}
		if allows(private.Remote(), origin) || allows(private.Local(), origin) {
			t.Errorf("%s: got access to a ranking that needs a token, want none", origin)
		}
	}
}
