package console

import (
	"bufio"
	"bytes"
	"context"
	"io"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// input is one record as text, mostly a line, or how reading ended.
type input struct {
	text []byte
	err  error
}

// lines reads in a goroutine of its own: a terminal cannot be interrupted.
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
			if !send(input{text: append([]byte(nil), scanner.Bytes()...)}) {
				return
			}
		}
		if err := scanner.Err(); err != nil {
			send(input{err: err})
		}
	}()
	return out
}

// unmarked is a text without the byte-order mark that Windows' programs begin it with,
// and in UTF-8 where the mark says that it is in UTF-16. Without a mark each byte is
// left as it is.
type bomReader struct {
	in      *bufio.Reader
	decoded io.Reader // nil until the beginning was looked at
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
		_, _ = u.in.Discard(3) // they are there
	case u.hasPrefix("\xff\xfe"), u.hasPrefix("\xfe\xff"):
		return transform.NewReader(u.in, unicode.UTF16(unicode.LittleEndian, unicode.ExpectBOM).NewDecoder())
	}
	return u.in
}

// begins looks no further than it must: whoever types a short line waits for what
// becomes of it.
func (u *bomReader) hasPrefix(mark string) bool {
	for n := 1; n <= len(mark); n++ {
		if got, _ := u.in.Peek(n); !bytes.Equal(got, []byte(mark[:n])) {
			return false
		}
	}
	return true
}
