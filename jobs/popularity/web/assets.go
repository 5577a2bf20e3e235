package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"net/http"
	"regexp"
	"slices"
	"time"

	"weir/jobs/popularity/view"
)

//go:embed page
var files embed.FS

// pageCSP is the Content-Security-Policy for HTML pages, up to the frame-ancestors value, which the caller
// appends. It forbids resources from other origins and inline scripts and styles.
const pageCSP = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors "

// assetCSP is the Content-Security-Policy for all other assets, which are not meant to be opened directly.
const assetCSP = "default-src 'none'; frame-ancestors 'none'"

// contentTypes maps the embedded files to their content types.
var contentTypes = map[string]string{
	"page.css":   "text/css; charset=utf-8",
	"page.js":    "text/javascript; charset=utf-8",
	"live.js":    "text/javascript; charset=utf-8",
	"table.js":   "text/javascript; charset=utf-8",
	"spark.js":   "text/javascript; charset=utf-8",
	"items.js":   "text/javascript; charset=utf-8",
	"name.js":    "text/javascript; charset=utf-8",
	"embed.js":   "text/javascript; charset=utf-8",
	"embed.css":  "text/css; charset=utf-8",
	"embed.html": "text/html; charset=utf-8",
	"words.js":   "text/javascript; charset=utf-8",
	"icon.svg":   "image/svg+xml",
	"page.html":  "text/html; charset=utf-8",
}

// asset returns a handler for an embedded file. Browsers cache the file and revalidate it on every use.
func asset(name, csp string) http.HandlerFunc { return content(name, read(name), csp) }

func read(name string) []byte {
	text, err := files.ReadFile("page/" + name)
	if err != nil {
		panic(err) // programming error: the file is not embedded
	}
	return text
}

// page returns the HTML page, without the Spark view if this calculator does not offer it.
func (s *Server) page() []byte {
	text := read("page.html")
	if slices.ContainsFunc(s.Views, func(v view.View) bool { return v.Name == view.OnSpark }) {
		return text
	}
	return regexp.MustCompile(`.*value="`+view.OnSpark+`".*\n`).ReplaceAll(text, nil)
}

func content(name string, text []byte, csp string) http.HandlerFunc {
	sum := sha256.Sum256(text)
	tag := `"` + hex.EncodeToString(sum[:8]) + `"`
	return func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Type", contentTypes[name])
		h.Set("Content-Security-Policy", csp)
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cache-Control", "no-cache")
		h.Set("ETag", tag)
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(text))
	}
}
