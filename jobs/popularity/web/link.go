package web

import (
	"errors"
	"net/url"
	"strings"
)

// place stands for a page's id in a pattern.
const placeholder = "{page}"

// Link is a pattern for the addresses of pages, such as https://forum.example/read?id={page}.
// The zero value makes none.
type Link struct{ before, after string }

// ParseLink parses a pattern. The id must come after the host: users choose it.
func ParseLink(pattern string) (Link, error) {
	if pattern == "" {
		return Link{}, nil
	}
	before, after, found := strings.Cut(pattern, placeholder)
	u, err := url.Parse(before)
	if err != nil || !found || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.Path == "" {
		return Link{}, errors.New("want one such as https://forum.example/read?id={page}")
	}
	return Link{before, after}, nil
}

// to returns the address of a page; empty if there is no pattern. It escapes all characters
// that mean something in an address, in its path and in its query alike.
func (l Link) to(page string) string {
	if l.before == "" {
		return ""
	}
	return l.before + strings.ReplaceAll(url.QueryEscape(page), "+", "%20") + l.after
}

// ParseFrames parses the sites that may show /embed in a frame: origins such as
// https://forum.example, separated by spaces. It returns the source list of a
// Content-Security-Policy; without an origin, no site may.
func ParseFrames(origins string) (string, error) {
	all := strings.Fields(origins)
	for _, origin := range all {
		u, err := url.Parse(origin)
		if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || origin != u.Scheme+"://"+u.Host || strings.ContainsAny(origin, ";,'\"") {
			return "", errors.New("want origins such as https://forum.example, separated by spaces")
		}
	}
	if len(all) == 0 {
		return "'none'", nil
	}
	return strings.Join(all, " "), nil
}
