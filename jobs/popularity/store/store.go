// Package store defines the interface to the calculator's state, which consists of the next offset and page
// totals of each input partition, plus an outbox of dead letters. Package disk implements it in a local
// directory, and package postgres in a database that several instances can share.
//
// This package is not part of weir's public API.
package store

import (
	"context"
	"errors"
	"fmt"
	"time"

	"weir/jobs/behavior"
)

// Store provides access to a state. It is safe for concurrent use.
type Store interface {
	// Identity returns the identity of the state. found is false if the state is new.
	Identity(ctx context.Context) (id Identity, found bool, err error)
	// Begin atomically writes the identity and the given positions.
	Begin(ctx context.Context, id Identity, positions map[int32]Position) error
	// Positions returns the stored positions of all partitions, regardless of their owner.
	Positions(ctx context.Context) (map[int32]Position, error)
	// Share acquires this process's share of the partitions under a new epoch and returns the newly acquired
	// ones. It also returns the surplus partitions that this process should release to other instances. It is
	// called periodically. A partition that is new to the state starts at offset 0.
	Share(ctx context.Context, partitions []int32) (taken map[int32]Position, surplus []int32, err error)
	// Release gives up ownership of a partition, so that another process can acquire it.
	Release(ctx context.Context, partition int32) error
	// Pages calls visit for each page of a partition, with its stored totals and the end offset of the last
	// commit that changed them. If the store persists slots, pages are visited in slot order; otherwise the
	// visiting order defines the slots from then on. page is only valid during the call.
	Pages(ctx context.Context, partition int32, visit func(page []byte, sums behavior.Sums, changed int64) error) error
	// Buckets calls visit for each stored (bucket, page) entry of a partition. page is only valid during the
	// call.
	Buckets(ctx context.Context, w Width, partition int32, visit func(bucket int32, page []byte, sums behavior.Sums) error) error
	// NewCommit starts an atomic update of partitions that this process owns. The caller must call Apply or
	// Discard.
	NewCommit() Commit
	// Outbox returns up to limit dead letters from the partitions that this process owns, ordered by partition
	// and offset.
	Outbox(ctx context.Context, limit int) ([]DeadLetter, error)
	// Waiting returns the number of dead letters in the owned partitions and the total size of their values,
	// without loading the values.
	Waiting(ctx context.Context) (letters, bytes int64, err error)
	// Delivered removes dead letters from the outbox. They may reappear after a crash.
	Delivered(ctx context.Context, letters []DeadLetter) error
	// Close releases all resources. It may be called more than once.
	Close(ctx context.Context) error
}

// Ranker is implemented by shared stores, which can rank pages across the partitions of all instances.
type Ranker interface {
	// Top returns the totals of the k most popular pages across all partitions, in descending order with ties
	// broken by ascending page ID. It also returns the first offset of each partition that is not included. The
	// totals cover the given number of buckets of width w, ending at [End], or all time if buckets is 0.
	Top(
		ctx context.Context, k int, weights behavior.Weights, w Width, buckets int32, now time.Time,
	) ([]PageSums, map[int32]int64, error)
	// Rank returns the k most popular pages according to plan, in the same order as Top.
	Rank(ctx context.Context, k int, weights behavior.Weights, plan Plan) (Ranking, error)
	// History returns the popularity of one page in each span of plan, which must have at least one span. The
	// popularity is zero for a page without visits.
	History(ctx context.Context, page string, weights behavior.Weights, plan Plan) (History, error)
}

// Owner is implemented by shared stores, which track which instance owns each partition.
type Owner interface {
	// Owns returns a *LostError if this process no longer owns the partition.
	Owns(ctx context.Context, partition int32) error
}

// Bounded is implemented by stores in which large commits are slow.
type Bounded interface {
	// CommitSums returns the approximate maximum number of totals per partition in one commit.
	CommitSums() int
}

// PageSums is a page with its totals.
type PageSums struct {
	Page string
	behavior.Sums
}

// Commit is a batch of changes that is applied to the state atomically.
type Commit interface {
	// Empty reports whether there is nothing to apply.
	Empty() bool
	// Position stores the position of a partition.
	Position(partition int32, p Position) error
	// Block stores the cumulative totals of a block of pages. Within a commit, each block must be stored at
	// most once, in ascending order.
	Block(partition int32, b Block) error
	// Bucket stores the cumulative totals of a page in a time bucket. If it is called repeatedly for the same
	// entry, the last call wins.
	Bucket(w Width, partition, bucket int32, page []byte, sums behavior.Sums) error
	// DropBuckets deletes a partition's buckets before until. It must be called before the remaining buckets
	// are stored.
	DropBuckets(w Width, partition, until int32) error
	// Letter adds a dead letter to the outbox.
	Letter(d DeadLetter) error
	// Apply makes the commit durable. After an error the outcome is unknown, so the state must be reloaded
	// before counting resumes.
	Apply(ctx context.Context) error
	// Create is like Apply for a store without a state. It writes the identity together with the changes.
	Create(ctx context.Context, id Identity) error
	// Discard abandons the commit.
	Discard()
}

// LostError means that the in-memory totals may differ from the stored ones, or that this process no longer
// owns its partitions. No data is lost: the stored totals are exact, and counting can resume from them.
type LostError struct {
	Reason string
	Err    error // may be nil
}

func (e *LostError) Error() string {
	if e.Err == nil {
		return e.Reason
	}
	return fmt.Sprintf("%s: %v", e.Reason, e.Err)
}

func (e *LostError) Unwrap() error { return e.Err }

// ErrClosed is returned by operations on a closed store.
var ErrClosed = errors.New("the state store is closed")

// ErrCorrupt means that the stored values contradict each other.
var ErrCorrupt = errors.New("corrupt state")
