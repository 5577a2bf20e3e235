package behavior_test

import (
	"errors"
	"fmt"
	"log"

	"weir/jobs/behavior"
)

// The popularity of a page is the weighted sum of its totals, without rounding errors.
func Example() {
	var totals behavior.Sums
	for _, line := range []string{"page37|5|1.5|-1", "page37|2|0.25|1", "page37|1|0.1|1"} {
		visit, err := behavior.Parse([]byte(line))
		if err != nil {
			log.Fatal(err)
		}
		totals.Count(visit)
	}
	fmt.Println(totals.N, "visits, popularity", behavior.Article().Popularity(totals))
	// Output: 3 visits, popularity 8.88
}

func ExampleParse_invalid() {
	_, err := behavior.Parse([]byte("page37|5|1.5|2"))
	if invalid, ok := errors.AsType[*behavior.ParseError](err); ok {
		fmt.Println(invalid.Reason)
	}
	// Output: bad-like
}

func ExampleAppendVisit() {
	fmt.Printf("%s\n", behavior.AppendVisit([]byte("page37"), 5, 1.5, -1))
	fmt.Printf("%s\n", behavior.AppendVisit([]byte("page38"), 0, 0.00045, 0))
	// Output:
	// page37|5|1.5|-1
	// page38|0|4.5E-4|0
}

func ExampleParseWeights() {
	weights, err := behavior.ParseWeights("0.1,0,2")
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(weights.Popularity(behavior.Sums{N: 1, Clicks: 3, Like: 1}))
	// Output: 2.3
}
