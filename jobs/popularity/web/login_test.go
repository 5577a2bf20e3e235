package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

const secret = "a long and random token"

// visitor sends requests with a fixed set of headers, such as a cookie or a token.
type visitor struct {
	h      http.Handler
	header http.Header
}

func (v visitor) do(method, path string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, nil)
	r.Header = v.header.Clone()
	r.Host = "forum.example"
	if strings.HasPrefix(path, "http://localhost") {
		r.Host = "localhost"
	}
	w := httptest.NewRecorder()
	v.h.ServeHTTP(w, r)
	return w
}

func TestLogin_RequiresTokenLinkOrCookie(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	s := server()
	s.Login = NewLogin(secret, func() time.Time { return now })
	local, open := visitor{s.Local(), http.Header{}}, visitor{s.Remote(), http.Header{}}
	want := func(what string, w *httptest.ResponseRecorder, code int) {
		t.Helper()
		if w.Code != code || strings.Contains(w.Body.String(), secret) {
			t.Errorf("%s: got %d %s, want %d", what, w.Code, w.Body, code)
		}
	}
	for _, path := range []string{"/", "/page.js", "/v1/top", "/v1/events", "/readyz", "/enter", "/enter?code="} {
		want("a stranger at "+path, open.do("GET", path), 401)
	}
	want("a load balancer", open.do("GET", "/healthz"), 200)
	want("a stranger who wants a link", open.do("POST", "/v1/links"), 401)
	program := visitor{open.h, http.Header{"Authorization": {"Bearer " + secret}}}
	want("a program", program.do("GET", "/v1/top"), 200)
	want("a program that wants a link", program.do("POST", "/v1/links"), 200)
	want("another token", visitor{open.h, http.Header{"Authorization": {"Bearer " + secret + "."}}}.do("GET", "/v1/top"), 401)

	made := local.do("POST", "http://localhost/v1/links")
	var l Invitation
	if err := json.Unmarshal(made.Body.Bytes(), &l); err != nil || !l.Expires.Equal(now.Add(10*time.Minute)) {
		t.Fatalf("%v: %s", err, made.Body)
	}
	foreign := visitor{local.h, http.Header{"Sec-Fetch-Site": {"cross-site"}}}
	want("another site's page that wants a link", foreign.do("POST", "http://localhost/v1/links"), 403)
	entered := open.do("GET", l.Path)
	want("a link", entered, 303)
	cookies := entered.Result().Cookies()
	if len(cookies) != 1 || !cookies[0].HttpOnly || cookies[0].SameSite != http.SameSiteLaxMode || entered.Header().Get("Location") != "/" {
		t.Fatalf("got %v to %q", cookies, entered.Header().Get("Location"))
	}
	want("the same link again", open.do("GET", l.Path), 401)
	guest := visitor{open.h, http.Header{"Cookie": {cookies[0].Name + "=" + cookies[0].Value}}}
	want("its cookie", guest.do("GET", "/v1/top"), 200)
	_, signature, _ := strings.Cut(cookies[0].Value, ".")
	want("a cookie that was made longer", visitor{open.h, http.Header{"Cookie": {cookie + "=9999999999." + signature}}}.do("GET", "/"), 401)

	restarted := server()
	restarted.Login = NewLogin(secret, func() time.Time { return now })
	guest.h = restarted.Remote()
	want("its cookie after a restart", guest.do("GET", "/"), 200)
	now = now.Add(cookieTTL)
	want("a cookie that is too old", guest.do("GET", "/"), 401)

	late := local.do("POST", "http://localhost/v1/links")
	if err := json.Unmarshal(late.Body.Bytes(), &l); err != nil {
		t.Fatal(err)
	}
	now = now.Add(codeTTL + time.Second)
	want("a link that is too old", open.do("GET", l.Path), 401)
}

// Error responses must be documented in openapi.json like any other response.
func TestOpenAPI_DocumentsAccessErrors(t *testing.T) {
	var all struct {
		Paths map[string]map[string]struct{ Responses map[string]json.RawMessage }
	}
	if err := json.Unmarshal(openAPISpec, &all); err != nil {
		t.Fatal(err)
	}
	secured, public := server(), server()
	secured.Login = NewLogin(secret, time.Now)
	problem := compile(t, "#/components/responses/Problem/content/application~1json/schema")
	foreign := http.Header{"Sec-Fetch-Site": {"cross-site"}}
	tried := 0
	for path, methods := range all.Paths {
		for method, described := range methods {
			method = strings.ToUpper(method)
			for who, w := range map[string]*httptest.ResponseRecorder{
				"a stranger":          visitor{secured.Remote(), http.Header{}}.do(method, path),
				"by another name":     visitor{secured.Local(), http.Header{}}.do(method, "http://forum.example"+path),
				"another site's page": visitor{secured.Local(), foreign}.do("POST", "http://localhost/v1/links"),
				"without a login":     visitor{public.Remote(), http.Header{}}.do("POST", "/v1/links"),
			} {
				links := who == "another site's page" || who == "without a login"
				if links && path != "/v1/links" || w.Code == http.StatusOK {
					continue
				}
				tried++
				var value any
				if err := json.Unmarshal(w.Body.Bytes(), &value); err != nil || problem.Validate(value) != nil {
					t.Errorf("%s, %s %s: got %s, want a Problem", who, method, path, w.Body)
				}
				if described.Responses[fmt.Sprint(w.Code)] == nil {
					t.Errorf("%s, %s %s: openapi.json lacks %d", who, method, path, w.Code)
				}
			}
		}
	}
	if tried < 10 {
		t.Errorf("%d refusals were tried", tried)
	}
}

func TestPublicAccess_NeedsNoAuthentication(t *testing.T) {
	open := visitor{server().Remote(), http.Header{}}
	for path, code := range map[string]int{"/": 200, "/v1/top": 200, "/v1/links": 404} {
		if w := open.do("GET", path); w.Code != code {
			t.Errorf("%s: got %d, want %d", path, w.Code, code)
		}
	}
}
