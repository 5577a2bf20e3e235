package phrase

import (
	"errors"
	"fmt"
	"math/big"
	"regexp"
	"strings"
)

// Unit is the number of bytes that a number without a unit represents.
type Unit int64

// The meanings of a number without a unit. With NoUnit, such a number is an error.
const (
	NoUnit Unit = 0
	Byte   Unit = 1
	MiB    Unit = 1 << 20
)

// Bytes formats a size in binary units, such as "512 MiB" or "3.2 GiB".
func Bytes(n int64) string {
	const kib = 1024
	size, units := float64(n), []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"}
	unit := 0
	for size >= kib && unit < len(units)-1 {
		size /= kib
		unit++
	}
	if unit < 3 {
		return fmt.Sprintf("%.0f %s", size, units[unit])
	}
	return fmt.Sprintf("%.1f %s", size, units[unit])
}

var (
	sizePattern = regexp.MustCompile(`^([+-]?[0-9]+(?:\.[0-9]+)?)[\s\pZ\v\x{85}]*(\pL*)$`)
	unitPattern = regexp.MustCompile(`^([kmgtpe])(|i|ib|b)$`)
	// bitPattern matches the usual spellings of bits. A unit in lower case, such as "mb", means bytes, as in Docker and Spark.
	bitPattern = regexp.MustCompile(`^[KMGTPE]i?b$|(?i:bits?)$|bps$`)
)

// ParseSize returns the bytes in a size such as "512m", "1.5 GiB" or "20MB", rounded down. It accepts the output of [Bytes].
// The units KiB to EiB and their first letters are powers of 1024, as in the JVM, and kB to EB are powers of 1000. The result is
// never negative, and it is 0 only if the number is. An error states the cause, and does not repeat the text.
func ParseSize(text string, bare Unit) (int64, error) {
	m := sizePattern.FindStringSubmatch(strings.TrimSpace(text))
	switch {
	case strings.Contains(text, ","):
		return 0, errors.New("a comma is ambiguous; use a decimal point, and no thousands separator")
	case strings.Contains(text, "/"):
		return 0, errors.New("expected a size, not a rate")
	case m == nil:
		return 0, errors.New("expected a number and a unit, such as 512MiB or 1.5GiB")
	}
	unit, err := parseUnit(m[2], bare)
	if err != nil {
		return 0, err
	}
	size, ok := new(big.Rat).SetString(m[1])
	if !ok {
		return 0, errors.New("the number has too many digits")
	}
	size.Mul(size, big.NewRat(unit, 1))
	bytes := new(big.Int).Quo(size.Num(), size.Denom())
	switch {
	case size.Sign() < 0:
		return 0, errors.New("must not be negative")
	case !bytes.IsInt64():
		return 0, errors.New("must be less than 8 EiB")
	case unit == 1 && strings.Contains(m[1], "."), size.Sign() > 0 && bytes.Sign() == 0: // "1.000" may mean a thousand, and 0 often means no limit
		return 0, errors.New("a number of bytes cannot have a fraction")
	}
	return bytes.Int64(), nil
}

// ParseRate is [ParseSize] for bytes per second, such as "20 MB/s". The suffix "/s" is optional.
func ParseRate(text string, bare Unit) (int64, error) {
	size, period, found := strings.Cut(text, "/")
	if !found {
		return ParseSize(size, bare)
	}
	if strings.TrimSpace(period) != "s" {
		return 0, errors.New("a rate must be per second, such as 80MiB/s")
	}
	return ParseSize(size, NoUnit)
}

// WholeMiB rounds the result of [ParseSize] or [ParseRate] down to a multiple of 1 MiB, and rejects anything smaller.
func WholeMiB(bytes int64, err error) (int64, error) {
	if err == nil && bytes < int64(MiB) {
		err = errors.New("must be at least 1 MiB")
	}
	return bytes - bytes%int64(MiB), err
}

func parseUnit(name string, bare Unit) (int64, error) {
	m := unitPattern.FindStringSubmatch(strings.ToLower(name))
	switch {
	case name == "" && bare == NoUnit:
		return 0, errors.New("the unit is missing, such as MiB or GiB")
	case name == "":
		return int64(bare), nil
	case strings.EqualFold(name, "B"):
		return 1, nil
	case bitPattern.MatchString(name):
		return 0, fmt.Errorf("%s can mean bits; use a unit of bytes, such as MB or MiB", name)
	case m == nil:
		return 0, fmt.Errorf("unknown unit %s; use B, KiB, MiB, GiB or TiB, or kB, MB, GB or TB", name)
	}
	base, unit := int64(1024), int64(1)
	if m[2] == "b" {
		base = 1000
	}
	for range strings.Index("kmgtpe", m[1]) + 1 {
		unit *= base
	}
	return unit, nil
}
