// Package logs reads the journals of several machines and merges them in timestamp order.
//
// The timestamps come from each machine's own clock. Preflight and verify report clock skew.
package logs

import (
	"cmp"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Entry is one line of a machine's journal.
type Entry struct {
	At      time.Time `json:"at"`
	Machine string    `json:"machine"`
	Unit    string    `json:"unit"`
	Message string    `json:"message"`
}

// parse parses one line of journalctl's JSON output (see systemd.journal-fields(7)). It returns false if the
// line is not a journal entry.
func parse(machine, line string) (Entry, bool) {
	var fields struct {
		Time    string          `json:"__REALTIME_TIMESTAMP"`
		Unit    string          `json:"_SYSTEMD_UNIT"`
		About   string          `json:"UNIT"` // set on systemd's own messages about a unit
		Message json.RawMessage `json:"MESSAGE"`
	}
	if json.Unmarshal([]byte(line), &fields) != nil {
		return Entry{}, false
	}
	micros, err := strconv.ParseInt(fields.Time, 10, 64)
	if err != nil {
		return Entry{}, false
	}
	unit := fields.Unit
	if fields.About != "" {
		unit = fields.About
	}
	return Entry{At: time.UnixMicro(micros).UTC(), Machine: machine, Unit: strings.TrimSuffix(unit, ".service"), Message: text(fields.Message)}, true
}

// text decodes a MESSAGE field, which is a string or, for binary data, an array of bytes.
func text(raw json.RawMessage) string {
	var s string
	if json.Unmarshal(raw, &s) == nil {
		return s
	}
	var bytes []int
	if json.Unmarshal(raw, &bytes) != nil {
		return "" // journalctl emits null for oversized fields
	}
	b := make([]byte, len(bytes))
	for i, n := range bytes {
		b[i] = byte(n)
	}
	return strings.ToValidUTF8(string(b), "?")
}

// sortByTime sorts entries by time and then by machine, keeping the order of equal entries.
func sortByTime(entries []Entry) {
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(a.At.Compare(b.At), strings.Compare(a.Machine, b.Machine))
	})
}
