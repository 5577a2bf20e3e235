package behavior

import (
	"regexp"
	"strings"
)

// syslogHeader matches the priority, time, host and tag that precede a message in the formats of RFC 3164, RFC 5424
// and rsyslog's files.
const syslogHeader = `(?:<[0-9]+>(?:1 )?)?(?:[0-9]{4}-[0-9]{2}-[0-9]{2}T|[A-Z][a-z]{2} [ 0-9][0-9] )` +
	`[0-9]{2}:[0-9]{2}:[0-9]{2}[^ ]* [^ ]+ [^ ]+ (?:[^ ]+ [^ ]+ (?:-|\[.*\]) )?`

// Framing is a regular expression for the text that a log shipper's template can put before a page ID: a syslog header
// and spaces. It also matches the empty string, and has the same meaning in PostgreSQL. [Parse] keeps that text as part
// of the ID, because totals that were counted with it must match a recount.
const Framing = `(?:` + syslogHeader + `)? *`

var framing = regexp.MustCompile("^" + Framing)

// FramingOf returns the beginning of a page ID that matches [Framing].
func FramingOf(page string) string { return framing.FindString(page) }

// TrimPage returns a page ID without its framing and trailing spaces.
func TrimPage(page string) string { return strings.TrimRight(page[len(FramingOf(page)):], " ") }
