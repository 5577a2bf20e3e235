package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// formatResults formats the results of a run that was started with command.
func formatResults(c hostInfo, found findings, command string, at time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Measured on %s with `%s` on %s.\n", at.UTC().Format(time.DateOnly), command, c)
	if warning := c.warning(); warning != "" {
		fmt.Fprintf(&b, "\n%s\n", warning)
	}
	fmt.Fprintf(&b, "\n%s", table(found.rows))
	for i, note := range found.notes {
		if i == 0 {
			b.WriteString("\n")
		}
		fmt.Fprintf(&b, "- %s\n", note)
	}
	return b.String()
}

// -write replaces everything between these two marker lines. The rest of the document is maintained manually.
const (
	opening = "<!-- what follows is written by: make bench WRITE=1 -->"
	closing = "<!-- end of what is written by: make bench WRITE=1 -->"
)

// newDocument is the initial content of the document.
const newDocument = "# Performance\n\n" + opening + "\n" + closing + "\n"

// replaceResults replaces the text between the marker lines of a file, creating the file if necessary.
func replaceResults(path, text string) error {
	current, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		current, err = []byte(newDocument), nil
	}
	if err != nil {
		return err
	}
	updated, err := replaceBetweenMarkers(string(current), text)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return os.WriteFile(path, []byte(updated), 0o644)
}

func replaceBetweenMarkers(whole, text string) (string, error) {
	before, rest, opened := strings.Cut(whole, opening+"\n")
	_, after, closed := strings.Cut(rest, closing+"\n")
	if !opened || !closed {
		return "", fmt.Errorf("result markers not found; add these two lines:\n%s\n%s", opening, closing)
	}
	return before + opening + "\n" + strings.TrimRight(text, "\n") + "\n" + closing + "\n" + after, nil
}
