package phrase_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"weir/provision/message/phrase"
)

func TestParseSize_Units(t *testing.T) {
	for text, want := range map[string]int64{
		"0 B": 0, "12B": 12, "1k": 1 << 10, "1kB": 1000, "1KB": 1000, "1GiB": 1 << 30, "1 GiB": 1 << 30, "1\u00a0GiB": 1 << 30, "1Gi": 1 << 30, "1gib": 1 << 30,
		"1.5g": 3 << 29, "20 MB": 20e6, "20mb": 20e6, "0.1 KiB": 102, "2t": 2 << 40, "2TB": 2e12, "7 EiB": 7 << 60, "9223372036854775807B": math.MaxInt64,
	} {
		if got, err := phrase.ParseSize(text, phrase.NoUnit); got != want || err != nil {
			t.Errorf("%q: got %d, %v; want %d", text, got, err, want)
		}
	}
}

func TestParse_ErrorsNameTheCause(t *testing.T) {
	for _, c := range []struct {
		parse func(string, phrase.Unit) (int64, error)
		bare  phrase.Unit
		cause string
		texts []string
	}{
		{phrase.ParseSize, phrase.Byte, "a comma is ambiguous", []string{"1,5 GiB", "1,000", "1.000,5m"}},
		{phrase.ParseSize, phrase.Byte, "not a rate", []string{"1GiB/s"}},
		{phrase.ParseSize, phrase.Byte, "expected a number and a unit", []string{"", "m", "1 000 MB", "1.2.3g", "1e3", ".5g", "1g 512m", "10%", "NaN"}},
		{phrase.ParseSize, phrase.Byte, "unknown unit", []string{"1x", "1 gigs"}},
		{phrase.ParseSize, phrase.Byte, "negative", []string{"-1", "-0.5g"}},
		{phrase.ParseSize, phrase.Byte, "less than 8 EiB", []string{"8 EiB", "99999999999g"}},
		{phrase.ParseSize, phrase.Byte, "fraction", []string{"1.000", "1.5 B", "0.0001k"}},
		{phrase.ParseSize, phrase.NoUnit, "unit is missing", []string{"512", "0"}},
		{phrase.ParseRate, phrase.MiB, "unit is missing", []string{"20/s"}},
		{phrase.ParseRate, phrase.MiB, "bits", []string{"100Mb/s", "100 Mbit/s", "1Gbps", "1Gib/s"}},
		{phrase.ParseRate, phrase.MiB, "per second", []string{"1GiB/min", "1m/", "1m/s/s"}},
		{phrase.ParseRate, phrase.MiB, "a comma is ambiguous", []string{"1,5 MB/s"}},
	} {
		for _, text := range c.texts {
			if got, err := c.parse(text, c.bare); err == nil || !strings.Contains(err.Error(), c.cause) {
				t.Errorf("%q: got %d, %v; want an error with %q", text, got, err, c.cause)
			}
		}
	}
}

// checkRoundTrip parses the printed forms of n. They are rounded to half of their last digit.
func checkRoundTrip(t *testing.T, n int64) {
	t.Helper()
	printed := phrase.Bytes(n)
	if printed == "8.0 EiB" { // rounded beyond int64
		return
	}
	size, err := phrase.ParseSize(printed, phrase.NoUnit)
	number, name, _ := strings.Cut(printed, " ")
	step, _ := phrase.ParseSize("1"+name, phrase.NoUnit)
	if strings.Contains(number, ".") {
		step /= 10
	}
	if diff := max(size-n, n-size); err != nil || diff > step/2+n>>50+1 || n < 1024 && diff > 0 {
		t.Errorf("%d is printed as %q, which is parsed as %d, %v", n, printed, size, err)
	}
	for _, text := range []string{printed + "/s", number + name + "/s"} {
		if rate, err := phrase.ParseRate(text, phrase.NoUnit); rate != size || err != nil {
			t.Errorf("%q: got %d, %v; want %d", text, rate, err, size)
		}
	}
	if exact, err := phrase.ParseSize(fmt.Sprint(n), phrase.Byte); exact != n || err != nil {
		t.Errorf("%d: got %d, %v", n, exact, err)
	}
}

func TestParse_AcceptsPrintedSizes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for shift := range 63 {
		checkRoundTrip(t, 1<<shift)
		checkRoundTrip(t, 1<<shift-1)
		for range 50 {
			checkRoundTrip(t, random.Int64()>>shift)
		}
	}
}

func FuzzParseSize(f *testing.F) {
	for _, text := range []string{"512m", "1.5 GiB", "20 MB/s", "1,5g", "+007", "-0", "7.9EiB"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		rate, err := phrase.ParseRate(text, phrase.MiB)
		if size, sizeErr := phrase.ParseSize(text, phrase.MiB); sizeErr == nil && (err != nil || rate != size) {
			t.Fatalf("%q is the size %d, but the rate %d, %v", text, size, rate, err)
		}
		if rate < 0 || err == nil && (rate == 0) == strings.ContainsAny(text, "123456789") {
			t.Fatalf("%q: got %d", text, rate)
		}
		checkRoundTrip(t, rate)
	})
}
