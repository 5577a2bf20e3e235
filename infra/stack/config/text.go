package config

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"weir/provision/message/phrase"
)

// UnmarshalText stores the value as written. Package host validates it.
func (t *Tunable) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New(`must not be empty; specify a value or "keep", or omit the key`)
	}
	*t = Tunable(text)
	return nil
}

const day = Duration(24 * time.Hour)

// UnmarshalText parses a duration in Go syntax, or a whole number of days.
func (d *Duration) UnmarshalText(text []byte) error {
	number, inDays := strings.CutSuffix(string(text), "d")
	if days, err := strconv.ParseUint(number, 10, 16); inDays && err == nil {
		*d = Duration(days) * day
		return nil
	}
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return fmt.Errorf(`invalid duration %q; use a number with a unit, such as "5s" or "250ms"`, text)
	}
	*d = Duration(v)
	return nil
}

// MarshalText is the inverse of UnmarshalText.
func (d Duration) MarshalText() ([]byte, error) {
	if d > 0 && d%day == 0 && d/day <= math.MaxUint16 {
		return fmt.Appendf(nil, "%dd", d/day), nil
	}
	return []byte(time.Duration(d).String()), nil
}

// UnmarshalText parses a size. A number without a unit is a number of bytes.
func (b *Bytes) UnmarshalText(text []byte) error {
	n, err := phrase.ParseSize(string(text), phrase.Byte)
	if err != nil {
		return fmt.Errorf("invalid size %q: %w", text, err)
	}
	*b = Bytes(n)
	return nil
}
