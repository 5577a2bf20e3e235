// Package unknown represents strings that are not known during a preview, such as the address of a machine that does
// not exist yet.
//
// The parser and the components work on plain strings, so the Cluster resource gives them a placeholder for each
// unknown value. The provider turns every input that contains a placeholder back into an unknown value.
package unknown

import (
	"strconv"
	"strings"
)

// suffix ends every placeholder. The top-level domain is reserved (RFC 2606), so no real machine has such a name.
const suffix = ".unknown.weir.invalid"

// Placeholder returns the nth placeholder, which is a valid DNS name.
func Placeholder(n int) string { return "value-" + strconv.Itoa(n) + suffix }

// In reports whether s contains a placeholder. It may be part of a longer value, such as host:port.
func In(s string) bool { return strings.Contains(s, suffix) }
