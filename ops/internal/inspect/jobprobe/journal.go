package jobprobe

import (
	"regexp"
	"strconv"
	"strings"
)

// errorAttribute matches the cause or the next step in a line of the job's log.
var errorAttribute = regexp.MustCompile(` (?:error|next)=("(?:[^"\\]|\\.)*"|.+)`)

// process is one run of a job.
type process struct {
	loadedState bool
	lastError   string
}

// exitMessage returns the last error of the process that crashed most recently. It returns "" if that process logged none, or if it
// failed before loading a state that the current process has loaded.
func exitMessage(journal []string) string {
	var crashed, current process
	for _, line := range journal {
		switch {
		case strings.Contains(line, " level=ERROR "):
			current.lastError = line
		case strings.Contains(line, ` msg="state loaded" `):
			current.loadedState = true
		case strings.Contains(line, ": Main process exited"):
			crashed, current = current, process{}
		default: // the first line of a process
			current = process{}
		}
	}
	if current.loadedState && !crashed.loadedState {
		return ""
	}
	var parts []string
	for _, match := range errorAttribute.FindAllStringSubmatch(crashed.lastError, -1) {
		text, err := strconv.Unquote(match[1])
		if err != nil {
			text = match[1]
		}
		parts = append(parts, strings.Join(strings.Fields(text), " "))
	}
	return strings.Join(parts, "; ")
}
