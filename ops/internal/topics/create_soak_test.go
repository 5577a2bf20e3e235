//go:build soak

package topics

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"weir/ops/internal/app/apptest"
	"weir/provision/kafka/kafkatest"
	"weir/provision/message/hint"
)

func TestCreate_WithoutStackDuringOutage_Soak(t *testing.T) {
	b := kafkatest.StartSecured(t, "default.replication.factor=3")
	create := func(args string) string {
		a, stderr := apptest.WithInput(t, "")
		a.Client.Bootstrap = b.Open
		root := &cobra.Command{Use: "ops", SilenceErrors: true, SilenceUsage: true}
		root.AddCommand(Commands(a)...)
		root.SetArgs(strings.Fields("topic create --yes " + args))
		if err := root.ExecuteContext(t.Context()); err != nil {
			return "error: " + hint.Message(err)
		}
		return "created\n" + stderr.String()
	}
	containsAll(t, create("orders"), "error: found only 1 broker", "cannot meet its default", "--replication-factor 1")
	containsAll(t, create("orders --replication-factor 1"), "created\n")
}
