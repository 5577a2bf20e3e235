package console

import (
	"bufio"
	"context"
	"io"
	"os"

	"golang.org/x/term"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// input is the text of one record, usually a single line, or the error that ended reading.
type input struct {
	text []byte
	err  error
}

// lines reads records in a separate goroutine, because a read from a terminal cannot be interrupted.
func (f Format) lines(ctx context.Context, in io.Reader) <-chan input {
	out := make(chan input)
	go func() {
		defer close(out)
		scanner := bufio.NewScanner(withoutBOM(in))
		scanner.Buffer(nil, lineLimit)
		scanner.Split(f.split)
		send := func(one input) bool {
			select {
			case out <- one:
				return true
			case <-ctx.Done():
				return false
			}
		}
		for scanner.Scan() {
			if !send(input{text: append([]byte{}, scanner.Bytes()...)}) { // nil would become a tombstone
				return
			}
		}
		if err := scanner.Err(); err != nil {
			send(input{err: err})
		}
	}()
	return out
}

// withoutBOM strips the byte order mark that Windows programs write, and converts the input to UTF-8 if the mark
// indicates UTF-16. That waits for three bytes, so a terminal, which sends no mark, is read directly.
func withoutBOM(in io.Reader) io.Reader {
	if f, isFile := in.(*os.File); isFile && term.IsTerminal(int(f.Fd())) {
		return in
	}
	return transform.NewReader(in, unicode.BOMOverride(transform.Nop))
}
