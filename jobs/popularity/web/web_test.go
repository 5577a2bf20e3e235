package web

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v5"

	"weir/jobs/behavior"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/view"
)

// hostile is a page ID that contains markup. Page IDs are untrusted input.
const hostile = `<script>alert("1")</script>&` + "\u2028"

// server returns a server with three ranked pages. Its rising view fails because the required buckets are not
// retained.
func server() *Server {
	popularity := func(clicks int64) behavior.Popularity {
		return behavior.Article().Popularity(behavior.Sums{N: 1, Clicks: clicks})
	}
	r := Standing{Lag: 3, AsOf: time.UnixMilli(1_795_408_205_000)}
	r.Offsets, r.Kept = map[int32]int64{0: 7, 1: 0}, store.Kept{Latest: 1_795_408_203_148}
	for i, name := range []string{hostile, "page2", "page3"} {
		clicks := 9 - int64(i)
		page := store.Scored{Page: name, Popularity: popularity(clicks), Clicks: popularity(clicks)}
		page.Counts = store.Counts{Visits: 1, Clicks: clicks}
		r.Pages = append(r.Pages, page)
	}
	return &Server{
		Topic: "t", Version: "v1", Interval: time.Second, Weights: behavior.Article(), Views: view.All(view.Settings{Zone: time.UTC, HalfLife: time.Hour}),
		Healthy: func() error { return nil },
		History: func(_ context.Context, page string) (h store.History, err error) {
			if h.Spans, err = view.Recent().Plan(r.AsOf)(r.Kept); err != nil {
				return h, err
			}
			h.Popularities = make([]behavior.Popularity, len(h.Spans))
			h.Popularities[29] = popularity(int64(len(page)))
			return h, nil
		},
		Rank: func(_ context.Context, v view.View) (Standing, error) {
			switch v.Name {
			case "rising":
				return Standing{}, &view.MissingError{View: v.Name, Width: store.Hour, Flag: "--keep-hours"}
			case "hour":
				return Standing{}, ErrStarting
			case "today":
				return Standing{Ranking: store.Ranking{Offsets: map[int32]int64{}}}, nil // nothing has been counted yet
			}
			return r, nil
		},
	}
}

func get(t *testing.T, h http.Handler, host, path string) *httptest.ResponseRecorder {
	t.Helper()
	r := httptest.NewRequest(http.MethodGet, path, nil)
	r.Host = host
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// schemaOf returns the response schema for a path and status code from openapi.json.
func schemaOf(t *testing.T, path string, code int) *jsonschema.Schema {
	t.Helper()
	var all struct {
		Paths map[string]struct {
			Get struct {
				Responses map[string]json.RawMessage
			}
		}
	}
	if err := json.Unmarshal(openAPISpec, &all); err != nil {
		t.Fatal(err)
	}
	response := string(all.Paths[path].Get.Responses[fmt.Sprint(code)])
	pointer := fmt.Sprintf("#/paths/%s/get/responses/%d", strings.ReplaceAll(path, "/", "~1"), code)
	if strings.Contains(response, "#/components/responses/Problem") {
		pointer = "#/components/responses/Problem"
	} else if response == "" {
		t.Fatalf("openapi.json has no answer %d of %s", code, path)
	}
	return compile(t, pointer+"/content/application~1json/schema")
}

// compile compiles the schema at a JSON pointer in openapi.json.
func compile(t *testing.T, pointer string) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	c.Draft = jsonschema.Draft2020
	c.AssertFormat = true
	if err := c.AddResource("openapi.json", bytes.NewReader(openAPISpec)); err != nil {
		t.Fatal(err)
	}
	s, err := c.Compile("openapi.json" + pointer)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestResponses_MatchOpenAPISchema(t *testing.T) {
	h := server().Local()
	for _, c := range []struct {
		name, host, path string
		code             int
		want             string
	}{
		{"the article's view", "localhost:9402", "/v1/top", 200, `"popularity":"7.2","clicks":"7.2","stay":"0.0","likes":"0.0"`},
		{"raw numbers", "localhost", "/v1/top", 200, `"likes":"0.0","counts":{"visits":1,"clicks":9}`},
		{"freshness", "localhost", "/v1/top", 200, `"asOf":"2026-11-23T04:30:05Z","stale":false,"lag":3`},
		{"fewer pages", "127.0.0.1:9402", "/v1/top?n=1", 200, `"latest":"2026-11-23T`},
		{"factors in millionths", "[::1]:9402", "/v1/top?view=half-life", 200, `"popularity":"0.0000072"`},
		{"no records yet", "localhost", "/v1/top?view=today&n=100", 200, `"latest":null,"asOf":null,"stale":false,"lag":0,"offsets":{},"pages":[]`},
		{"totals that are not retained", "localhost", "/v1/top?view=rising", 409, "--keep-hours"},
		{"during startup", "localhost", "/v1/top?view=hour", 503, "starting"},
		{"an unknown view", "localhost", "/v1/top?view=tomorrow", 400, `all-time`},
		{"too many pages", "localhost", "/v1/top?n=101", 400, "between 1 and 100"},
		{"a repeated parameter", "localhost", "/v1/top?n=1&n=2", 400, "only once, got 2 values"},
		{"an unknown parameter", "localhost", "/v1/top?top=1", 400, "supported parameters: view, n"},
		{"a non-local hostname", "forum.example:9402", "/v1/top", 403, "must be localhost"},
		{"another machine's address", "192.0.2.1:9402", "/v1/top", 403, "must be localhost"},
		{"the version", "localhost", "/v1/version", 200, `"v1"`},
		{"a page's history", "localhost", "/v1/pages/history?page=ab%26c", 200, `"page":"ab\u0026c","from":"2026-11-23T04:01:00Z","minutes":["0.0",`},
		{"history without a page", "localhost", "/v1/pages/history", 400, "parameter page is required"},
		{"history with an oversized page id", "localhost", "/v1/pages/history?page=" + strings.Repeat("x", 1025), 400, "limit 1024"},
		{"events for an unknown view", "localhost", "/v1/events?view=tomorrow", 400, "all-time"},
		{"health", "localhost", "/healthz", 200, `"ok"`},
		{"readiness", "localhost", "/readyz", 200, `"ok"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := get(t, h, c.host, c.path)
			if w.Code != c.code || !strings.Contains(w.Body.String(), c.want) {
				t.Fatalf("%s: %d %s; want %d and %s", c.path, w.Code, w.Body, c.code, c.want)
			}
			var value any
			if err := json.Unmarshal(w.Body.Bytes(), &value); err != nil {
				t.Fatal(err)
			}
			path, _, _ := strings.Cut(c.path, "?")
			if err := schemaOf(t, path, c.code).Validate(value); err != nil {
				t.Errorf("%#v of %s", err, w.Body)
			}
		})
	}
}

func TestOpenAPI_ListsAllViews(t *testing.T) {
	var names []string
	for _, v := range server().Views {
		names = append(names, fmt.Sprintf("%q", v.Name))
	}
	names = append(names, fmt.Sprintf("%q", view.OnSpark))
	if want := `{"enum": [` + strings.Join(names, ", ") + `], "default": ` + names[0] + `}`; !strings.Contains(string(openAPISpec), want) {
		t.Errorf("openapi.json lacks %s", want)
	}
}

func TestTop_EscapesMarkupInPageIDs(t *testing.T) {
	w := get(t, server().Local(), "localhost", "/v1/top")
	if strings.ContainsAny(w.Body.String(), "<>&\u2028") || w.Header().Get("Content-Type") != "application/json" || w.Header().Get("X-Content-Type-Options") != "nosniff" {
		t.Errorf("a browser may take this for markup: %v %s", w.Header(), w.Body)
	}
	var a Top
	if err := json.Unmarshal(w.Body.Bytes(), &a); err != nil || a.Pages[0].Page != hostile {
		t.Errorf("%v: got %q, want %q", err, a.Pages[0].Page, hostile)
	}
}

func TestServer_RejectsRequestsOverConcurrencyLimit(t *testing.T) {
	s := server()
	h := s.Local()
	for range maxConcurrent {
		s.inFlight <- struct{}{}
	}
	if w := get(t, h, "localhost", "/v1/top"); w.Code != 503 || w.Header().Get("Retry-After") == "" {
		t.Errorf("got %d %v, want a refusal that says when to come back", w.Code, w.Header())
	}
	<-s.inFlight
	for range 2 { // completed requests must release the semaphore
		if w := get(t, h, "localhost", "/v1/top"); w.Code != 200 {
			t.Errorf("got %d %s", w.Code, w.Body)
		}
	}
}
