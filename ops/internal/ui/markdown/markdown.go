// Package markdown formats pull request comments.
package markdown

import "strings"

// Limit is the number of characters that a comment's text may have. GitHub allows 65,536 per comment.
const Limit = 60_000

// Fenced wraps text in a code block, using a fence that is longer than any in the text.
func Fenced(text string) string {
	fence := "```"
	for strings.Contains(text, fence) {
		fence += "`"
	}
	return fence + "text\n" + strings.TrimRight(text, "\n") + "\n" + fence + "\n\n"
}
