package verify

import (
	"slices"
	"testing"

	"weir/provision/kafka/startcheck"
)

func TestSavedWarnings_AdviseToProduceEachRecordOnce(t *testing.T) {
	got := savedWarnings([]startcheck.Saved{
		{Machine: "m1", Path: "/a", Topic: "orders", First: 100, Last: 199, Records: 100},
		{Machine: "m1", Path: "/b", Topic: "orders", Partition: 1, First: 7, Last: 7, Records: 1},
		{Machine: "m1", Path: "/c", Topic: "orders", Partition: 1, First: 8, Last: 9, Records: 2, Undecided: true},
		{Machine: "m1", Path: "/d", Topic: "__consumer_offsets", First: 3, Last: 3, Records: 1},
		{Machine: "m2", Path: "/e", Topic: "orders", First: 100, Last: 149, Records: 50, Copy: true},
	})
	const manual = " (docs/power-failures.md#saved-records)"
	want := []string{
		"m1 has saved 101 records that the leader had lost: offsets 100 to 199 of orders-0 in /a, " +
			"offsets 7 to 7 of orders-1 in /b; produce them again, and then delete the files" + manual,
		"m1 has saved 2 records of transactions with an unknown outcome: offsets 8 to 9 of orders-1 in /c; " +
			"review them, and then delete the files" + manual,
		"m1 has saved 1 record that an internal topic has lost: offsets 3 to 3 of __consumer_offsets-0 in /d; " +
			"do not produce them again, and delete the files" + manual,
		"m2 has saved 50 records that another file has too: offsets 100 to 149 of orders-0 in /e; " +
			"delete the copies together with that file" + manual,
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
