package kafka

import (
	"fmt"
	"strings"
)

// Count writes a number of things: "1 record", "2 records".
func Count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// ListLimit is the number of names that [List] writes; a broker has thousands of partitions.
const ListLimit = 10

// List writes the first of the names, and how many more there are.
func List(names []string) string {
	text := strings.Join(names[:min(ListLimit, len(names))], ", ")
	if more := len(names) - ListLimit; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
