package top

import (
	"context"
	"fmt"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/web"
	"weir/ops/internal/topics/records"
	"weir/provision/inventory"
	"weir/provision/remote/timeout"
)

// recent is the window that is searched first for a ranking. A running calculator publishes one every interval.
const recent = time.Minute

// Published reads rankings from a calculator's snapshot topic. It is used for calculators without an HTTP API,
// such as those on Spark.
type Published struct {
	Job    inventory.Job
	Client sarama.Client
}

// Query returns up to n of the most popular pages from the latest published ranking. Only the all-time view is
// published.
func (p Published) Query(ctx context.Context, view string, n int) (web.Top, error) {
	if all := Views()[0]; view != "" && view != all {
		return web.Top{}, fmt.Errorf("job %s publishes only the %s view", p.Job.Name, all)
	}
	ctx, cancel := timeout.Limit(ctx, requestTimeout)
	defer cancel()
	last, err := p.last(ctx, time.Now().Add(-recent).UnixMilli())
	if err == nil && last == nil {
		last, err = p.last(ctx, sarama.OffsetOldest)
	}
	if err != nil {
		return web.Top{}, fmt.Errorf("read the ranking published by job %s: %w", p.Job.Name, err)
	}
	if last == nil {
		return web.Top{}, fmt.Errorf("job %s has not published a ranking to topic %s yet", p.Job.Name, p.Job.SnapshotTopic)
	}
	made := time.UnixMilli(last.Time)
	top := web.Top{View: Views()[0], Topic: last.Topic, Weights: last.Weights, AsOf: &made, Offsets: last.Offsets, Pages: []web.Page{}}
	for _, page := range last.Pages[:min(n, len(last.Pages))] {
		top.Pages = append(top.Pages, web.Page{Page: page.Page, Popularity: page.Popularity, Clicks: page.Clicks, Stay: page.Stay, Likes: page.Likes})
	}
	for partition, next := range last.Offsets {
		end, err := p.offset(ctx, last.Topic, partition, sarama.OffsetNewest)
		if err != nil {
			return web.Top{}, err
		}
		top.Lag += max(0, end-next)
	}
	return top, nil
}

// last returns the latest ranking published since the given time, or nil if there is none. All rankings are in
// partition 0.
func (p Published) last(ctx context.Context, since int64) (top *snapshot.Top, err error) {
	topic := p.Job.SnapshotTopic
	from, err := p.offset(ctx, topic, 0, since)
	if err != nil || from < 0 { // no record is that recent
		return nil, err
	}
	end, err := p.offset(ctx, topic, 0, sarama.OffsetNewest)
	if err != nil {
		return nil, err
	}
	var decodeErr error
	err = records.Range{Topic: topic, From: from, To: end}.Read(ctx, p.Client, func(m *sarama.ConsumerMessage) {
		if string(m.Key) != snapshot.TopKey {
			return
		}
		message, err := snapshot.Decode(m.Key, m.Value)
		if top = message.Top; err != nil {
			decodeErr = err
		}
	})
	if err == nil {
		err = decodeErr
	}
	return top, err
}

func (p Published) offset(ctx context.Context, topic string, partition int32, at int64) (int64, error) {
	return timeout.Bounded(ctx, func() (int64, error) { return p.Client.GetOffset(topic, partition, at) })
}
