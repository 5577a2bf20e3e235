package samples

import (
	"fmt"
	"regexp"
	"strconv"
	"testing"

	canary "weir/provision/kafka/procedure/receipt"
)

// receiptFields matches the values in a receipt: the records sent, any duplicates, the longest pause and its step.
var receiptFields = regexp.MustCompile(`^\D*(\d+)\D+\d+\D+(?:(\d+) \D+)?(\d+\.\d+)[^(]*(?:\((.*)\))?`)

var latencies = regexp.MustCompile(`, p99 latency [0-9.]+ ms before and [0-9.]+ ms during`)

// checkReceipt returns an error unless line is exactly what ops prints for a run that read all records back in order.
// Two runs cannot be compared by their shape, because only some have duplicates.
func checkReceipt(line string) error {
	line = latencies.ReplaceAllString(line, "")
	fields := receiptFields.FindStringSubmatch(line)
	if fields == nil {
		return fmt.Errorf("%q is not a receipt", line)
	}
	r := canary.Receipt{Ordered: true, Pause: canary.Pause{Step: fields[4]}}
	r.Sent, _ = strconv.Atoi(fields[1])
	r.There = r.Sent
	r.Doubled, _ = strconv.Atoi(fields[2]) // 0 if it is absent
	r.Pause.Seconds, _ = strconv.ParseFloat(fields[3], 64)
	if want := "receipt: " + r.String() + "\n"; line != want {
		return fmt.Errorf("got %q, want %q", line, want)
	}
	return nil
}

func TestCheckReceipt(t *testing.T) {
	for line, valid := range map[string]bool{
		receipt.read(t): true,
		"receipt: 9 sent, 9 read back, in order, longest pause 1.5 s (wait until the cluster is healthy)\n":       true,
		"receipt: 9 sent, 9 read back, in order, 2 duplicated by retries, longest pause 0.50 s (db-1: restart)\n": true,
		"receipt: 9 sent, 9 read back, in order, 2 doubled, longest pause 0.50 s\n":                               false,
		"receipt: 9 sent, 8 read back, in order, longest pause 0.50 s\n":                                          false,
		"receipt: 9 sent, 9 read back, out of order, longest pause 0.50 s\n":                                      false,
		"": false,
	} {
		if err := checkReceipt(line); (err == nil) != valid {
			t.Errorf("%q: got %v, want valid = %t", line, err, valid)
		}
	}
}
