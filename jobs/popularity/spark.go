package popularity

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/behavior"
	"weir/jobs/kafkaclient"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/store"
	"weir/jobs/popularity/web"
)

// sparkLookback is how far back to look for a ranking at startup. A Spark job publishes one every few seconds.
const sparkLookback = time.Minute

// followSpark tracks the latest ranking published by the Spark job until ctx is done.
func (c *calculator) followSpark(ctx context.Context) {
	for attempt := 1; ; attempt++ {
		err := c.readSpark(ctx)
		if ctx.Err() != nil {
			return
		}
		c.log.Warn("failed to read the Spark job's results, retrying", "topic", c.settings.SparkTopic, "error", err)
		select {
		case <-ctx.Done():
			return
		case <-time.After(kafkaclient.Backoff(attempt, 0)):
		}
	}
}

// readSpark consumes partition 0 of the Spark job's topic, which holds all of its rankings.
func (c *calculator) readSpark(ctx context.Context) error {
	consumer, err := sarama.NewConsumerFromClient(c.client)
	if err != nil {
		return err
	}
	defer consumer.Close()
	from, err := c.client.GetOffset(c.settings.SparkTopic, 0, time.Now().Add(-sparkLookback).UnixMilli())
	if err != nil {
		return err
	}
	if from < 0 { // no record is that recent
		from = sarama.OffsetNewest
	}
	partition, err := consumer.ConsumePartition(c.settings.SparkTopic, 0, from)
	if err != nil {
		return err
	}
	defer partition.Close()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-partition.Errors():
			return err
		case m, open := <-partition.Messages():
			if !open {
				return errors.New("partition consumer closed unexpectedly")
			}
			if string(m.Key) != snapshot.TopKey || m.Value == nil {
				continue
			}
			message, err := snapshot.Decode(m.Key, m.Value)
			if err != nil {
				return err
			}
			c.onSpark.Store(message.Top)
		}
	}
}

// sparkStanding converts the Spark job's latest ranking to a Standing, including its freshness.
func (e *engine) sparkStanding(ctx context.Context, top *snapshot.Top) (web.Standing, error) {
	if top == nil {
		return web.Standing{}, fmt.Errorf("the Spark job has not published any results to topic %s yet", e.settings.SparkTopic)
	}
	r := rankResult{ranking: store.Ranking{Offsets: top.Offsets}, committed: time.UnixMilli(top.Time)}
	for _, p := range top.Pages {
		if e.settings.Hidden.Has([]byte(p.Page)) {
			continue
		}
		r.ranking.Pages = append(r.ranking.Pages, store.Scored{
			Page: p.Page, Popularity: parsePopularity(p.Popularity), Clicks: parsePopularity(p.Clicks), Stay: parsePopularity(p.Stay), Likes: parsePopularity(p.Likes),
		})
	}
	return runQuery(ctx, e, func(context.Context) (web.Standing, error) { return e.withFreshness(r, time.Now()), nil })
}

// parsePopularity parses a popularity in its published form. It returns 0 for malformed input.
func parsePopularity(decimal string) behavior.Popularity {
	const digits = 18 // nine decimal places each for the weight and the minutes
	whole, fraction, _ := strings.Cut(decimal, ".")
	p, _ := behavior.PopularityOf(whole + fraction + strings.Repeat("0", max(0, digits-len(fraction))))
	return p
}
