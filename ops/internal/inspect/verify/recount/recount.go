// Package recount independently recounts messages and compares the totals with those that calculators publish.
package recount

import (
	"bytes"
	"cmp"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"weir/jobs/popularity/snapshot"
)

// This file implements the documented message format with big integers and shares no code with the calculator,
// so a bug would have to be made twice to go unnoticed.

// totals holds the exact totals of one page.
type totals struct {
	n, clicks, like int64
	stayNano        *big.Int // in units of 1e-9 minutes
}

func newTotals() *totals { return &totals{stayNano: new(big.Int)} }

func (t *totals) equal(u *totals) bool {
	return t.n == u.n && t.clicks == u.clicks && t.like == u.like && t.stayNano.Cmp(u.stayNano) == 0
}

func (t *totals) add(u *totals) {
	t.n += u.n
	t.clicks += u.clicks
	t.like += u.like
	t.stayNano.Add(t.stayNano, u.stayNano)
}

func (t *totals) subtract(u *totals) {
	t.add(&totals{-u.n, -u.clicks, -u.like, new(big.Int).Neg(u.stayNano)})
}

// Recount holds the totals of a range of records.
type Recount struct {
	Pages map[string]*totals
	// Good and Bad count valid and malformed records. Malformed records are excluded from the totals.
	Good, Bad int
	// strictUntil is the offset at which the calculator began to use the current grammar.
	strictUntil int64
	// visit is reused for each record.
	visit *totals
}

// newRecount returns an empty recount that uses the same grammar at each offset as the calculator that wrote m.
func newRecount(m snapshot.Marker) *Recount {
	r := &Recount{Pages: map[string]*totals{}, strictUntil: m.GrammarFrom, visit: newTotals()}
	if m.Grammar == 0 {
		r.strictUntil = math.MaxInt64
	}
	return r
}

var (
	clicksForm = regexp.MustCompile(`^-?[0-9]+$`)
	stayForm   = regexp.MustCompile(`^([+-]?)([0-9]*)(?:\.([0-9]*))?(?:[eE]([+-]?[0-9]+))?$`)

	clicksLimit = big.NewInt(1_000_000_000)
	stayLimit   = new(big.Int).Mul(big.NewInt(1_000_000), big.NewInt(1_000_000_000))
)

// Add counts one record of the form "page|clicks|minutes|like", and reports whether it is a visit. It skips a tombstone.
func (r *Recount) Add(offset int64, record []byte) bool {
	page, ok := r.parse(offset, record)
	if ok {
		r.count(page)
	} else if record != nil {
		r.Bad++
	}
	return ok
}

// parse sets r.visit.
func (r *Recount) parse(offset int64, record []byte) (page []byte, ok bool) {
	if page, ok = parseCommon(record, offset < r.strictUntil, r.visit); ok {
		return page, true
	}
	name, visit, ok := parseReference(string(record), offset < r.strictUntil)
	if ok {
		*r.visit = visit
	}
	return []byte(name), ok
}

// count adds r.visit to a page.
func (r *Recount) count(page []byte) {
	t := r.Pages[string(page)]
	if t == nil {
		t = newTotals()
		r.Pages[string(page)] = t
	}
	t.add(r.visit)
	r.Good++
}

// parseCommon is a shortcut for short, plain numbers, which are always in range. It returns false for any other record.
func parseCommon(record []byte, strict bool, visit *totals) (page []byte, ok bool) {
	end, ascii := 0, true
	for ; end < len(record) && record[end] != '|'; end++ {
		ascii = ascii && record[end] >= ' ' && record[end] <= '~'
	}
	page = record[:end]
	if end == 0 || end > 1024 || !ascii && (!goodPage(string(page)) || bytes.HasPrefix(page, []byte(byteOrderMark))) {
		return nil, false
	}
	clicks, clickDigits, rest := digitsAfter('|', record[end:])
	minutes, minuteDigits, rest := digitsAfter('|', rest)
	fraction, places, rest := digitsAfter('.', rest)
	if clickDigits < 1 || clickDigits > 9 || minuteDigits < 1 || minuteDigits > 6 || places > 9 {
		return nil, false
	}
	for !strict && len(rest) > 0 && (rest[len(rest)-1] == '\n' || rest[len(rest)-1] == '\r') {
		rest = rest[:len(rest)-1]
	}
	switch string(rest) {
	case "|1":
		visit.like = 1
	case "|0":
		visit.like = 0
	case "|-1":
		visit.like = -1
	default:
		return nil, false
	}
	for range 9 - places {
		fraction *= 10
	}
	visit.n, visit.clicks = 1, clicks
	visit.stayNano.SetInt64(minutes*1e9 + fraction)
	return page, true
}

// digitsAfter reads the digits after a separator, if s starts with it.
func digitsAfter(separator byte, s []byte) (value int64, digits int, rest []byte) {
	if len(s) == 0 || s[0] != separator {
		return 0, 0, s
	}
	for s = s[1:]; digits < len(s) && s[digits] >= '0' && s[digits] <= '9'; digits++ {
		value = value*10 + int64(s[digits]-'0')
	}
	return value, digits, s[digits:]
}

const byteOrderMark = "\ufeff"

func parseReference(record string, strict bool) (page string, visit totals, ok bool) {
	fields := strings.Split(record, "|")
	if len(fields) != 4 {
		return "", totals{}, false
	}
	if !strict {
		unpad := func(s string) string { return strings.Trim(s, " \t\r\n") }
		fields = []string{strings.TrimPrefix(fields[0], byteOrderMark), plainInteger(unpad(fields[1])), unpad(fields[2]), plainInteger(unpad(fields[3]))}
	}
	clicks, okClicks := referenceClicks(fields[1])
	stay, okStay := referenceStay(fields[2])
	like, okLike := map[string]int64{"1": 1, "0": 0, "-1": -1}[fields[3]]
	if !goodPage(fields[0]) || !okClicks || !okStay || !okLike {
		return "", totals{}, false
	}
	return fields[0], totals{n: 1, clicks: clicks, like: like, stayNano: stay}, true
}

// plainInteger rewrites a decimal as a plain integer. It returns "" if the value is not an integer, or is far out of range.
func plainInteger(s string) string {
	m := stayForm.FindStringSubmatch(s)
	if m == nil || m[2]+m[3] == "" {
		return ""
	}
	digits := strings.TrimRight(m[2]+m[3], "0")
	if digits == "" {
		return "0"
	}
	exponent, err := strconv.ParseInt(cmp.Or(m[4], "0"), 10, 32)
	zeros := int(exponent) + len(m[2]) - len(digits)
	if err != nil || zeros < 0 || zeros > 9 {
		return ""
	}
	return strings.TrimPrefix(m[1], "+") + strings.TrimLeft(digits, "0") + strings.Repeat("0", zeros)
}

func goodPage(page string) bool {
	control := func(r rune) bool { return r < 0x20 || r == 0x7f }
	return len(page) >= 1 && len(page) <= 1024 && utf8.ValidString(page) && strings.IndexFunc(page, control) < 0
}

func referenceClicks(s string) (int64, bool) {
	if !clicksForm.MatchString(s) {
		return 0, false
	}
	n, _ := new(big.Int).SetString(s, 10)
	return n.Int64(), n.Sign() >= 0 && n.Cmp(clicksLimit) <= 0
}

// referenceStay parses a decimal number of minutes into units of 1e-9, rounding half to even.
func referenceStay(s string) (*big.Int, bool) {
	m := stayForm.FindStringSubmatch(s)
	if m == nil || m[2]+m[3] == "" {
		return nil, false
	}
	sign, digits := m[1], strings.TrimLeft(m[2]+m[3], "0")
	if digits == "" {
		return new(big.Int), true
	}
	exponent := new(big.Int)
	if m[4] != "" {
		exponent.SetString(strings.TrimPrefix(m[4], "+"), 10)
	}
	// The number is digits * 10^shift units.
	exponent.Add(exponent, big.NewInt(int64(9-len(m[3]))))
	size := new(big.Int).Add(exponent, big.NewInt(int64(len(digits))))
	switch {
	case size.Cmp(big.NewInt(17)) > 0: // at least 10^17 units, while the limit is 10^15
		return nil, false
	case size.Sign() < 0: // less than a tenth of a unit
		return new(big.Int), true
	}
	units, _ := new(big.Int).SetString(digits, 10)
	shift := exponent.Int64() // fits in an int64 because it is bounded by the record's length
	if shift >= 0 {
		units.Mul(units, power(shift))
	} else {
		units = divideHalfEven(units, power(-shift))
	}
	if units.Cmp(stayLimit) > 0 || sign == "-" && units.Sign() != 0 {
		return nil, false
	}
	return units, true
}

func power(n int64) *big.Int { return new(big.Int).Exp(big.NewInt(10), big.NewInt(n), nil) }

func divideHalfEven(n, d *big.Int) *big.Int {
	quotient, rest := new(big.Int).QuoRem(n, d, new(big.Int))
	switch twice := rest.Lsh(rest, 1).Cmp(d); {
	case twice > 0, twice == 0 && quotient.Bit(0) == 1:
		quotient.Add(quotient, big.NewInt(1))
	}
	return quotient
}
