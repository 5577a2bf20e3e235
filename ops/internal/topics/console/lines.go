package console

import (
	"bufio"
	"bytes"
	"context"
	"io"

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
		scanner := bufio.NewScanner(&bomReader{in: bufio.NewReader(in)})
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

// bomReader strips the byte order mark that Windows programs write, and converts the input to UTF-8 if the mark
// indicates UTF-16. Input without a mark passes through unchanged.
type bomReader struct {
	in      *bufio.Reader
	decoded io.Reader // nil until the first Read
}

func (u *bomReader) Read(p []byte) (int, error) {
	if u.decoded == nil {
		u.decoded = u.begin()
	}
	return u.decoded.Read(p)
}

func (u *bomReader) begin() io.Reader {
	switch {
	case u.hasPrefix("\xef\xbb\xbf"):
		_, _ = u.in.Discard(3) // cannot fail: the bytes were just peeked
	case u.hasPrefix("\xff\xfe"), u.hasPrefix("\xfe\xff"):
		return transform.NewReader(u.in, unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder())
	}
	return u.in
}

// hasPrefix reports whether the input starts with mark. It peeks one byte at a time, so that it does not block
// on a short line typed at a terminal.
func (u *bomReader) hasPrefix(mark string) bool {
	for n := 1; n <= len(mark); n++ {
		if got, _ := u.in.Peek(n); !bytes.Equal(got, []byte(mark[:n])) {
			return false
		}
	}
	return true
}
