// Package reply reads what a script on a machine printed: lines, most of them of
// fields apart by tabs, and a mark at the end.
//
// Everything in an answer is distrusted. One without its mark was cut off, and is an
// error; text is made valid, and [Clip] bounds what of it goes into a message. How much a
// machine may say in all is the limit of the [remote.Script].
package reply

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"weir/provision/remote"
)

// ErrCutOff says that an answer has no mark at its end.
var ErrCutOff = errors.New("the answer was cut off: the script did not reach its end")

// Lines returns the lines of an answer before its mark, which is the last one.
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

// Fields are a line's, apart by tabs; there is always one.
func Fields(line string) []string { return strings.Split(line, "\t") }

// TextLimit bounds, in bytes, what of a machine's words goes into a message.
const TextLimit = 200

// Clip is a text that a machine chose as a message may hold it: one line that can be
// printed, of 200 bytes and three dots at most.
func Clip(text string) string {
	if len(text) > TextLimit {
		text = strings.ToValidUTF8(text[:TextLimit], "") + "..."
	}
	return remote.Plain(text)
}

// Heard is an answer that is read as it arrives, since its script tells the machine's
// time: a line "clock", with seconds since 1970 and a fraction.
type Recorder struct {
	// Sent is when the question was; Now is the clock, and nil is time.Now.
	Sent time.Time
	Now  func() time.Time

	clock time.Time // when the first line about it came
	lines []string
}

// Line takes the next line; it is made for a [remote.Script].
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

// Lines returns the lines before the mark.
func (h *Recorder) Lines(mark string) ([]string, error) { return trimMarker(h.lines, mark) }

// Offset returns the least and the most that a clock is ahead of this computer's: it was
// read after the question was sent, and before the answer was heard.
func (h *Recorder) Offset(clock string) (lower, upper time.Duration, err error) {
	seconds, fraction, _ := strings.Cut(clock, ".")
	sec, err := strconv.ParseInt(seconds, 10, 40)
	nano, err2 := strconv.ParseUint((fraction + "000000000")[:9], 10, 30)
	if err != nil || err2 != nil {
		return 0, 0, fmt.Errorf("clock %.40q is not a time in seconds", clock)
	}
	at := time.Unix(sec, int64(nano))
	return at.Sub(h.clock), at.Sub(h.Sent), nil
}
