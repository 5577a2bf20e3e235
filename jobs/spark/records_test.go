package spark

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"weir/jobs/behavior"
)

// Valid and invalid edge cases for each field of a record.
var (
	pages = []string{
		"page1", "страница 1", "𝒑", "\uffff", "a\"b\\c", " ", "0", strings.Repeat("p", behavior.MaxPageBytes),
		"", "a\nb", "\x7f", "\xff", "\xe2\x82", "\xe2", strings.Repeat("é", 513), "a\x00b", "\ufeffpage1", "\ufeff", "\ufeff\ufeffp",
	}
	clicks = []string{
		"0", "-0", "007", "1000000000", strings.Repeat("0", 50) + "7", "-" + strings.Repeat("0", 50),
		"", "-", "+1", "1.5", "１", "1\n", " 1", "-1", "1000000001", "99999999999999999999", strings.Repeat("9", 50), "1e3", "\xff", "0x1",
		"1.0", "\t2.50e1 ", "10e-1", ".1e1", "1.00000000001", "-1.0", "1e9", "1e10", "1e99999999999", "1e-99999999999", "0e99999999999", "1 1", " ", "\v1",
	}
	stays = []string{
		"0", "1.5119122", "4.5E-4", "1.5e+2", ".5", "3.", "+1", "-0.0", "1e6", "1000000.0000000004", "0001.0",
		"0.0000000005", "0.0000000015", "0.00000000050001", "0.0000000005" + strings.Repeat("0", 60) + "1", "0.00000000249" + strings.Repeat("9", 60),
		"9e-11", "0.9999999996", "0e99999999999", "9e-99999999999", "-1e-11", "1" + strings.Repeat("0", 300) + "e-300", "0." + strings.Repeat("0", 300) + "1e301",
		"", ".", "1e", "1e1.5", "NaN", "Infinity", "1f", "1d", "0x1p3", " 1", "1\n", "1,5", "-", "e5", "\xff", "١",
		"-0.1", "-1e-9", "1000000.000000001", "1000000.0000000005", "1e7", "1e999999999999", "1e2147483647", "1e999999999", "5e-999999999", "1e-2147483648", "1" + strings.Repeat("0", 40),
	}
	likes = []string{"1", "0", "-1", "", "2", "+1", "-0", "1\n", "1.0", "01", " 1", "-1.0\r\n", "1\r", "0.5", "1e1", "-10e-1", "\n"}
)

// record returns a random record value. About half are ordinary visits, and the rest are edge cases for the
// parser. A nil value is a tombstone.
func record(r *rand.Rand) []byte {
	visit := behavior.AppendVisit(fmt.Appendf(nil, "page%d", 1+r.IntN(100)), 1+r.IntN(5), 10*r.Float32(), r.IntN(3)-1)
	switch r.IntN(20) {
	case 0:
		return nil
	case 1:
		return []byte{}
	case 2: // corrupt one byte
		visit[r.IntN(len(visit))] = byte(r.IntN(256))
		return visit
	case 3:
		return fmt.Appendf(visit, "|%d", r.IntN(3))
	case 4:
		return visit[:r.IntN(len(visit))]
	case 5, 6, 7, 8: // one edge-case field
		fields := strings.Split(string(visit), "|")
		i := r.IntN(len(fields))
		fields[i] = pick(r, [][]string{pages, clicks, stays, likes}[i])
		return []byte(strings.Join(fields, "|"))
	case 9: // all fields are edge cases
		return []byte(strings.Join([]string{pick(r, pages), pick(r, clicks), pick(r, stays), pick(r, likes)}, "|"))
	}
	return visit
}

func pick(r *rand.Rand, from []string) string { return from[r.IntN(len(from))] }
