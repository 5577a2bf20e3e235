package store

import (
	"regexp"
	"strings"

	"weir/jobs/behavior"
)

// Hidden selects the pages that rankings omit. The zero value hides none.
type Hidden struct{ match *regexp.Regexp }

// ParseHidden parses space-separated patterns. Each must match a whole page ID, with or without the text that
// [behavior.TrimPage] removes. Only * is special.
func ParseHidden(patterns string) (h Hidden, err error) {
	all := strings.Fields(patterns)
	for i, pattern := range all {
		all[i] = strings.ReplaceAll(regexp.QuoteMeta(pattern), `\*`, ".*")
	}
	if len(all) > 0 {
		h.match, err = regexp.Compile("^" + behavior.Framing + "(?:" + strings.Join(all, "|") + ") *$")
	}
	return h, err
}

// Has reports whether a page is hidden.
func (h Hidden) Has(page []byte) bool { return h.match != nil && h.match.Match(page) }

// Expression returns a regular expression that has the same meaning in PostgreSQL, or "" if no page is hidden.
func (h Hidden) Expression() string {
	if h.match == nil {
		return ""
	}
	return h.match.String()
}
