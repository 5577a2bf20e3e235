package snapshot_test

import (
	"fmt"
	"log"

	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
)

// A consumer that reads the snapshot topic from the beginning passes every record to a View. The totals of a
// partition are available once its marker has arrived.
func ExampleView() {
	const sums = `{"n":2,"clicks":7,"stayNano":1500000000,"like":1}`
	records := []struct{ key, value string }{
		{"0/page37", `{"state":"a","epoch":1,"from":0,"next":2,"sums":` + sums + `,"added":` + sums + `}`},
		{"0", `{"state":"a","epoch":1,"partition":0,"from":0,"nextOffset":2,"changes":1,"pages":1,"total":` + sums + `}`},
	}
	var view snapshot.View
	for _, record := range records {
		message, err := snapshot.Decode([]byte(record.key), []byte(record.value))
		if err != nil {
			log.Fatal(err)
		}
		view.Add(message)
		if totals, complete := view.Snapshot(0); complete {
			fmt.Printf("page37 before offset %d: %s\n", totals.NextOffset, behavior.Article().Popularity(totals.Pages["page37"]))
		} else {
			fmt.Println("waiting for the marker")
		}
	}
	// Output:
	// waiting for the marker
	// page37 before offset 2: 7.8
}

func ExampleDecode() {
	value := `{"weights":"0.8,0.8,1","pages":[{"page":"page37","popularity":"7.8"},{"page":"page2","popularity":"0.8"}]}`
	message, err := snapshot.Decode([]byte(snapshot.TopKey), []byte(value))
	if err != nil {
		log.Fatal(err)
	}
	for i, ranked := range message.Top.Pages {
		fmt.Println(i+1, ranked.Page, ranked.Popularity)
	}
	// Output:
	// 1 page37 7.8
	// 2 page2 0.8
}
