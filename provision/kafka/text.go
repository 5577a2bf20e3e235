package kafka

import (
	"fmt"
	"strings"
)

// Count formats a number with a singular or plural noun: "1 record", "2 records".
func Count(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// ListLimit is the maximum number of names that [List] prints. A broker can have thousands of partitions.
const ListLimit = 10

// List joins the first [ListLimit] names and appends the number of names omitted.
func List(names []string) string {
	text := strings.Join(names[:min(ListLimit, len(names))], ", ")
	if more := len(names) - ListLimit; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
