package web

import (
	"errors"
	"net/url"
	"regexp"
	"strings"

	"weir/jobs/behavior"
)

// The placeholders mark the position of the page ID in a link pattern.
const (
	placeholder = "{page}"
	// pathPlaceholder takes an ID that is a URL path, with an optional query.
	pathPlaceholder = "{path}"
)

// Link is a URL pattern for pages, such as https://forum.example/read?id={page}. The zero value produces no
// links.
type Link struct {
	before, after string
	isPath        bool
}

// ParseLink parses a URL pattern. The placeholder must come after the host, because page IDs are untrusted
// input.
func ParseLink(pattern string) (Link, error) {
	if pattern == "" {
		return Link{}, nil
	}
	before, after, found := strings.Cut(pattern, placeholder)
	isPath := !found
	if isPath {
		before, found = strings.CutSuffix(pattern, pathPlaceholder)
		before, found = strings.TrimSuffix(before, "/")+"/", found && !strings.ContainsAny(before, "?#")
	}
	u, err := url.Parse(before)
	if err != nil || !found || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.Path == "" {
		return Link{}, errors.New("expected a URL pattern such as https://forum.example/read?id={page} or https://forum.example{path}")
	}
	return Link{before, after, isPath}, nil
}

// to returns the URL of a page, or "" if there is no pattern. The page ID is trimmed, and escaped so that it is safe
// in both the path and the query.
func (l Link) to(page string) string {
	if l.before == "" {
		return ""
	}
	page = behavior.TrimPage(page)
	if l.isPath { // the slash that ends l.before also ends the host
		return l.before + escapePath(strings.TrimLeft(page, "/"))
	}
	return l.before + strings.ReplaceAll(url.QueryEscape(page), "+", "%20") + l.after
}

// notInURL matches the characters that RFC 3986 does not allow in a path, a query or a fragment. It also matches existing escapes,
// to distinguish them from a lone percent sign.
var notInURL = regexp.MustCompile(`%[0-9A-Fa-f]{2}|[^A-Za-z0-9._~!$&'()*+,;=:@/?#-]`)

func escapePath(path string) string {
	return notInURL.ReplaceAllStringFunc(path, func(s string) string {
		if len(s) > 1 && s[0] == '%' {
			return s
		}
		return url.PathEscape(s)
	})
}
