package web

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"weir/jobs/popularity/view"
)

// maxPageSize is the size budget in bytes for the page and all of its assets.
const maxPageSize = 100_000

func TestPage_IsSmallAndSelfContained(t *testing.T) {
	h, total := server().Local(), 0
	elsewhere := regexp.MustCompile(`(?:https?:)?//[a-z]`)
	err := fs.WalkDir(files, "page", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		name := strings.TrimPrefix(path, "page/")
		switch name {
		case "page.html":
			name = ""
		case "embed.html":
			name = "embed"
		}
		w := get(t, h, "localhost", "/"+name)
		body := w.Body.String()
		total += len(body)
		csp := w.Header().Get("Content-Security-Policy")
		if w.Code != 200 || !strings.HasPrefix(csp, "default-src 'none'") || strings.Contains(csp, "unsafe") || w.Header().Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("/%s: %d %v", name, w.Code, w.Header())
		}
		if found := elsewhere.FindAllString(strings.ReplaceAll(body, "http://www.w3.org/2000/svg", ""), -1); len(found) > 0 {
			t.Errorf("/%s leads elsewhere: %q", name, found)
		}
		return nil
	})
	if err != nil || total == 0 || total > maxPageSize {
		t.Errorf("%v: the page has %d bytes, want at most %d", err, total, maxPageSize)
	}
}

func TestAssets_MatchingETagReturnsNotModified(t *testing.T) {
	h := server().Local()
	tag := get(t, h, "localhost", "/page.js").Header().Get("ETag")
	r := httptest.NewRequest(http.MethodGet, "/page.js", nil)
	r.Host = "localhost"
	r.Header.Set("If-None-Match", tag)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	if tag == "" || w.Code != http.StatusNotModified || w.Body.Len() > 0 {
		t.Errorf("tag %q: %d with %d bytes", tag, w.Code, w.Body.Len())
	}
}

func TestPage_ListsEveryView(t *testing.T) {
	s := server()
	if strings.Contains(get(t, s.Local(), "localhost", "/").Body.String(), view.OnSpark+`"`) {
		t.Error("the page has the view of Spark, which the calculator lacks")
	}
	s.Views = append(s.Views, view.View{Name: view.OnSpark})
	h := s.Local()
	page, words := get(t, h, "localhost", "/").Body.String(), get(t, h, "localhost", "/words.js").Body.String()
	for _, v := range s.Views {
		if !strings.Contains(page, `value="`+v.Name+`"`) || strings.Count(words, "'about "+v.Name+"'") != 2 {
			t.Errorf("the page lacks view %s, or a language does", v.Name)
		}
	}
}
