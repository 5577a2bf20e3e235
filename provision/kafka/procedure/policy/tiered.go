package policy

import (
	"context"
	"fmt"
	"slices"

	"weir/provision/kafka"
	"weir/provision/kafka/client/adminpool"
	"weir/provision/message/hint"
	"weir/provision/message/phrase"
)

// shownTieredTopics limits the topics in a message.
const shownTieredTopics = 10

// checkTieredStorage refuses a change after which a broker could not read a tiered topic. Such a broker starts
// normally, and serves only the local part of the log. previous is ordered newest first.
func checkTieredStorage(ctx context.Context, list func(context.Context) ([]string, error), spec kafka.Spec, previous []kafka.Spec, warn func(string)) error {
	gap, moved := spec.TieredStorageGap(), []string(nil)
	// established is false if only an unfinished change enabled tiered storage, which may be why the brokers are down.
	established := len(previous) > 0 && previous[len(previous)-1].UsesTieredStorage()
	if established {
		moved = spec.MovedTieredStorage(previous[len(previous)-1])
	}
	adopts := len(previous) == 0 && spec.Adopt && kafka.VersionOrDefault(spec.Version).Features.Has(kafka.Transactions)
	if gap == "" && len(moved) == 0 || !adopts && !slices.ContainsFunc(previous, kafka.Spec.UsesTieredStorage) {
		return nil
	}
	limited, cancel := adminpool.LimitDescribe(ctx)
	defer cancel()
	topics, err := list(limited)
	names := phrase.JoinTruncated(topics, shownTieredTopics)
	switch {
	case err != nil && gap != "" && established:
		return hint.Wrap(fmt.Errorf("cannot remove tiered storage without knowing whether a topic uses it: %w", err),
			"restore its plugin and settings, and run `ops up` to start the brokers first")
	case err != nil && !adopts:
		warn(fmt.Sprintf("cannot check whether a topic uses tiered storage: %v", err))
	case len(topics) > 0 && gap != "":
		return hint.Wrap(fmt.Errorf("cannot remove tiered storage (%s): the offloaded records of %s would be unreadable: %s", gap, phrase.Count(len(topics), "topic"), names),
			"restore its plugin and settings (docs/plugins.md#remove-tiered-storage)")
	case len(topics) > 0:
		warn(fmt.Sprintf("the offloaded records of %s become unreadable unless the new values of %s lead to the same remote data", names, phrase.JoinTruncated(moved, shownTieredTopics)))
	}
	return nil
}
