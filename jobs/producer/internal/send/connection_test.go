package send

import (
	"testing"

	"github.com/IBM/sarama"

	"weir/jobs/fetch/fetchtest"
	"weir/jobs/kafkaclient"
)

func TestLeaderAddress_FindsLeaderWithLowerEpoch(t *testing.T) {
	broker := fetchtest.NewBroker(t)
	elect := func(leader, epoch int32) {
		broker.Log("t", 0).Leader = leader
		broker.Log("t", 0).Elect(epoch)
	}
	broker.Do(func() {
		broker.Create("t", 1)
		elect(7, 5)
	})
	client, err := sarama.NewClient([]string{broker.Address()}, Config("test", kafkaclient.Version{}))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := client.RefreshMetadata("t"); err != nil {
		t.Fatal(err)
	}
	broker.Do(func() { elect(0, 2) })
	p := partition{client: client, topic: "t"}
	if got, err := p.leaderAddress(1); err == nil {
		t.Fatalf("after one failure: got %s, want that sarama keeps the lost leader", got)
	}
	if got, err := p.leaderAddress(kafkaclient.SuspectAfter); got != broker.Address() {
		t.Errorf("got %q and %v, want %s", got, err, broker.Address())
	}
}
