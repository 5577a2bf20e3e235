// Package phrase formats long lists for use in messages.
package phrase

import (
	"fmt"
	"strings"
)

// Few joins up to limit items and summarizes the rest, as in "a, b and 3 more".
func Few(items []string, limit int) string {
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
}
