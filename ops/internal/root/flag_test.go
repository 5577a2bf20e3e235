package root

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"
)

func TestIntFlag_AllowsLeadingZeros(t *testing.T) {
	for text, want := range map[string]int32{"010": 10, "08": 8, "-007": -7, "0": 0, "0x10": 16, "1_000": 1000} {
		var got int32
		c := &cobra.Command{Use: "c"}
		c.Flags().Int32Var(&got, "partitions", 3, "")
		relaxFlagParsing(c)
		if err := c.Flags().Set("partitions", text); err != nil || got != want {
			t.Errorf("%s: got %d, %v, want %d", text, got, err, want)
		}
	}
}

func TestListFlag_AllowsSpacesAroundCommas(t *testing.T) {
	var topics []string
	var brokers []int32
	c := &cobra.Command{Use: "c"}
	c.Flags().StringSliceVar(&topics, "topic", nil, "")
	c.Flags().Int32SliceVar(&brokers, "to", nil, "")
	relaxFlagParsing(c)
	if err := c.Flags().Set("topic", "orders, prices ,clicks "); err != nil || !slices.Equal(topics, []string{"orders", "prices", "clicks"}) {
		t.Errorf("got %q, %v", topics, err)
	}
	if err := c.Flags().Set("to", "0, 1"); err != nil || !slices.Equal(brokers, []int32{0, 1}) {
		t.Errorf("got %v, %v", brokers, err)
	}
}
