// Package reply parses the output of scripts that run on machines. The output consists of lines, usually with
// tab-separated fields, followed by an end marker.
//
// All output is untrusted. A missing end marker means that the output was truncated, which is an error. Invalid
// UTF-8 is replaced, and [Clip] limits how much text ends up in a message. The total size is limited by the
// [remote.Script].
//
// This package is not part of weir's public API.
package reply

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote"
)

// ErrCutOff means that the output does not end with its marker.
var ErrCutOff = errors.New("truncated output: the script did not run to completion")

// Lines returns the lines of out before mark, which must be the last line.
func Lines(out []byte, mark string) ([]string, error) {
	return trimMarker(strings.Split(strings.TrimSuffix(string(out), "\n"), "\n"), mark)
}

func trimMarker(lines []string, mark string) ([]string, error) {
	last := len(lines) - 1
	if last < 0 || lines[last] != mark {
		return nil, ErrCutOff
	}
	for i, line := range lines[:last] {
		lines[i] = strings.ToValidUTF8(line, "?")
	}
	return lines[:last], nil
}

// Fields splits a line at tabs. The result has at least one element.
func Fields(line string) []string { return strings.Split(line, "\t") }

// TextLimit is the maximum number of bytes of a machine's output that Clip keeps.
const TextLimit = 200

// Clip sanitizes text from a machine for use in a message. It returns a single printable line of at most 200
// bytes plus an ellipsis.
func Clip(text string) string {
	if len(text) > TextLimit {
		text = strings.ToValidUTF8(text[:TextLimit], "") + "..."
	}
	return remote.Plain(text)
}

// Recorder collects a script's output as it arrives and notes when the first "clock" line is received. That
// line holds the machine's time as fractional Unix seconds.
type Recorder struct {
	// Sent is when the script was sent. Now returns the current time and defaults to time.Now.
	Sent time.Time
	Now  func() time.Time

	clock time.Time // when the first "clock" line arrived
	lines []string
}

// Line records a line of output. Use it as the Line callback of a [remote.Script].
func (h *Recorder) Line(line string) {
	if h.clock.IsZero() && strings.HasPrefix(line, "clock\t") {
		now := h.Now
		if now == nil {
			now = time.Now
		}
		h.clock = now()
	}
	h.lines = append(h.lines, line)
}

// Lines returns the recorded lines before mark.
func (h *Recorder) Lines(mark string) ([]string, error) { return trimMarker(h.lines, mark) }

// Offset returns lower and upper bounds on how far the machine's clock is ahead of the local clock. The machine
// read its clock after the script was sent and before the line was received.
func (h *Recorder) Offset(clock string) (lower, upper time.Duration, err error) {
	seconds, fraction, _ := strings.Cut(clock, ".")
	sec, err := strconv.ParseInt(seconds, 10, 40)
	nano, err2 := strconv.ParseUint((fraction + "000000000")[:9], 10, 30)
	if err != nil || err2 != nil {
		return 0, 0, fmt.Errorf("invalid clock value %.40q: expected a Unix timestamp", clock)
	}
	at := time.Unix(sec, int64(nano))
	return at.Sub(h.clock), at.Sub(h.Sent), nil
}
