package app

import (
	"regexp"
	"strconv"

	"github.com/spf13/pflag"

	"weir/provision/message/phrase"
)

// SizeFlag returns a flag value that stores a size in bytes. Its default is the current value of bytes.
func SizeFlag[N int | int64](bytes *N, bare phrase.Unit) pflag.Value {
	return sizeFlag[N]{bytes, bare, "size", "", phrase.ParseSize}
}

// RateFlag is [SizeFlag] for bytes per second.
func RateFlag(bytes *int64, bare phrase.Unit) pflag.Value {
	return sizeFlag[int64]{bytes, bare, "rate", "/s", phrase.ParseRate}
}

type sizeFlag[N int | int64] struct {
	bytes        *N
	bare         phrase.Unit
	kind, suffix string
	parse        func(string, phrase.Unit) (int64, error)
}

func (f sizeFlag[N]) Type() string   { return f.kind }
func (f sizeFlag[N]) String() string { return phrase.Bytes(int64(*f.bytes)) + f.suffix }

func (f sizeFlag[N]) Set(text string) error {
	if n, err := strconv.ParseInt(TrimLeadingZeros(text), 0, 64); err == nil { // like every integer flag, it accepts 1_000 and 0x10
		text = strconv.FormatInt(n, 10)
	}
	n, err := f.parse(text, f.bare)
	*f.bytes = N(n)
	return err
}

var leadingZeros = regexp.MustCompile(`^([+-]?)0+([0-9])`)

// TrimLeadingZeros makes a flag's value 010 mean ten rather than octal eight.
func TrimLeadingZeros(text string) string { return leadingZeros.ReplaceAllString(text, "$1$2") }
