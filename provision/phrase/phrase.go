// Package phrase puts long lists into sentences.
package phrase

import (
	"fmt"
	"strings"
)

// Few names the first items, at most so many, and counts the rest: "a, b and 3 more".
func Few(items []string, limit int) string {
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
}
