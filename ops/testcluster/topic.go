package testcluster

import (
	"context"
	"crypto/rand"
	"fmt"
	"regexp"
	"testing"

	"weir/ops/internal/tests/keeper"
)

// TopicOptions describes a test's topic. The zero value is one partition with the cluster's defaults.
type TopicOptions struct {
	// Prefix begins the name, so that it can match a user's prefixed ACLs.
	Prefix string
	// Partitions is the number of partitions. The default is 1.
	Partitions int32
	// Config holds topic configs by their Kafka names.
	Config map[string]string
}

// maxTestName leaves room for a prefix within Kafka's limit of 249 characters.
const maxTestName = 100

// unfitForTopic omits periods and underscores too, which collide in Kafka's metric names.
var unfitForTopic = regexp.MustCompile(`[^a-zA-Z0-9]+`)

// Topic creates an empty topic that no other test or run uses, and returns its name once its leaders accept records.
// The name consists of the prefix, the test's name and a random suffix, so it also suits a group or a transactional ID.
// The topic remains until the cluster is reset or removed. A failure ends the test.
func (c *Cluster) Topic(t testing.TB, o TopicOptions) string {
	t.Helper()
	var suffix [6]byte
	if _, err := rand.Read(suffix[:]); err != nil {
		t.Fatal(err)
	}
	test := unfitForTopic.ReplaceAllString(t.Name(), "-")
	name := fmt.Sprintf("%s%.*s-%x", o.Prefix, maxTestName, test, suffix)
	topic := keeper.Topic{Name: name, Partitions: o.Partitions, Config: o.Config}
	if err := c.keeper.CreateTopic(context.Background(), topic); err != nil {
		t.Fatal(err)
	}
	return name
}
