package remote

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// checkPrintable checks that message is a single printable line of at most limit bytes.
func checkPrintable(t *testing.T, message string, limit int) {
	t.Helper()
	if !utf8.ValidString(message) || strings.ContainsFunc(message, func(r rune) bool { return !unicode.IsPrint(r) }) {
		t.Errorf("%.200q is not fit for a terminal", message)
	}
	if len(message) > limit {
		t.Errorf("a message of %d bytes: %.100q...", len(message), message)
	}
}

func TestPlain_ReplacesControlCharacters(t *testing.T) {
	for _, c := range []struct{ name, input, want string }{
		{"a plain line", "no space left on device", "no space left on device"},
		{"letters of other scripts", "Kein Speicher übrig 日本", "Kein Speicher übrig 日本"},
		{"colours, a bell and a cleared screen", "\x1b[31mred\x1b[0m\a\x1b[2J", "?[31mred?[0m??[2J"},
		{"a carriage return", "failed\rall is well", "failed all is well"},
		{"a right-to-left override", "\u202egnorw", "?gnorw"},
		{"invalid UTF-8", "caf\xe9", "caf?"},
	} {
		if got := Plain(c.input); got != c.want {
			t.Errorf("%s: %q gave %q, want %q", c.name, c.input, got, c.want)
		}
	}
}

func FuzzMatters(f *testing.F) {
	f.Add("tar: a: Cannot open: No space left on device\n\ttail\n")
	f.Add("Exception in thread\n\tat kafka.Kafka.main(Kafka.scala)\n\x1b[2Jgoroutine 1 [running]:\nmain.main()\n")
	f.Add(strings.Repeat("x", 70000) + "\n\xff\r\nsudo: a password is required\n")
	f.Fuzz(func(t *testing.T, stderr string) {
		checkPrintable(t, SummarizeStderr(stderr), maxStderrLines*(4*maxPlainBytes+5))
		failed := &CommandError{Machine: "m", Step: "s", ExitCode: 1, Stderr: stderr}
		checkPrintable(t, failed.Error(), 64+maxStderrLines*(4*maxPlainBytes+5))
		cause := sudoCause(failed)
		checkPrintable(t, (&SudoError{User: "anna", Stderr: stderr, Err: cause}).Error(), 512+maxStderrLines*(4*maxPlainBytes+5))
	})
}

func FuzzPlain(f *testing.F) {
	f.Add("é\xff\x1b[2J\u202e" + strings.Repeat("ü", maxPlainBytes))
	f.Fuzz(func(t *testing.T, input string) {
		checkPrintable(t, Plain(input), 3*maxPlainBytes+3)
		checkPrintable(t, (&LostError{Err: errors.New(input)}).Error(), 64+3*maxPlainBytes+3)
		checkPrintable(t, Reason(&UnreachableError{Err: fmt.Errorf("ssh: %w", errors.New(input))}), 64+3*maxPlainBytes+3)
	})
}

// FuzzOutput writes a script's output in chunks of arbitrary size.
func FuzzOutput(f *testing.F) {
	f.Add("begin 0\ndone 0\nlast", 3, 100)
	f.Add("\n\n\r\n", 1, 2)
	f.Add("", 1, 0)
	f.Fuzz(func(t *testing.T, input string, piece, limit int) {
		piece, limit = 1+piece&0xff, limit&0xffff
		var lines []string
		var stopped error
		o := output{limit: int64(limit), line: func(line string) { lines = append(lines, line) }, stop: func(err error) { stopped = err }}
		for p := range slices.Chunk([]byte(input), piece) {
			if _, err := o.Write(p); err != nil {
				break
			}
		}
		_, err := o.close(true)
		if tooMuch := len(input) > limit; tooMuch != (err != nil) || tooMuch != (stopped != nil) {
			t.Fatalf("%d bytes of %d: close says %v, the script was stopped by %v", len(input), limit, err, stopped)
		}
		if want := strings.Split(strings.TrimSuffix(input, "\n"), "\n"); err == nil && input != "" && !slices.Equal(lines, want) {
			t.Errorf("%q in pieces of %d: got lines %q, want %q", input, piece, lines, want)
		}
	})
}
