package producer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"time"

	"weir/jobs/producer/internal/send"
)

// errLimitReached signals that a configured limit has been reached.
var errLimitReached = errors.New("limit reached")

// clockCheckEvery is the number of messages between clock reads at an unlimited rate, which corresponds to
// about ten microseconds.
const clockCheckEvery = 64

// production generates messages, waits until each is due, and feeds it to its partition.
type production struct {
	settings  Settings
	generator *Generator
	feeder    *feeder
	run       *resumption     // nil without --run-id
	begin     func(time.Time) // called with the time of the first message
	out       *bufio.Writer   // nil if messages are not printed

	schedule  *schedule // nil unless the mode is Scheduled
	start     time.Time // origin of all due times; zero before the first message
	due       time.Duration
	stamped   time.Duration // the due time for which stamp was computed
	stamp     int64         // cached timestamp in Unix milliseconds
	number    int64         // number of the next message
	partition int           // index of the next message's partition
	round     int64         // number of completed rounds
	inRound   int64
	text      []byte
	header    []byte
}

func newProduction(s Settings, f *feeder, run *resumption, begin func(time.Time), out *bufio.Writer) *production {
	p := &production{settings: s, generator: NewGenerator(s.Shape, s.Seed), feeder: f, run: run, begin: begin, out: out}
	if s.Throughput.Mode == Scheduled {
		p.schedule = s.Throughput.schedule()
	}
	return p
}

// produce sends messages until a configured limit is reached, in which case it returns nil, or until ctx is
// done.
func (p *production) produce(ctx context.Context) error {
	defer p.flush()
	if d := p.settings.Duration; d > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, d, errLimitReached)
		defer cancel()
	}
	for {
		err := p.next(ctx)
		if errors.Is(err, errLimitReached) {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// next generates one message and sends it, unless the resumed run has already written it.
func (p *production) next(ctx context.Context) error {
	if n := p.settings.Records; n > 0 && p.number >= n {
		return errors.Join(p.endRound(), errLimitReached)
	}
	if p.number%clockCheckEvery == 0 && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	v := p.generator.Next()
	p.text = v.AppendText(p.text[:0])
	if p.run.has(p.number) {
		if err := p.run.count(p.number, p.text); err != nil {
			return err
		}
	} else if err := p.send(ctx, v.Late); err != nil {
		p.number++ // the generator has advanced even though the send failed
		return err
	}
	p.number++
	if p.partition++; p.partition == len(p.feeder.writers) {
		p.partition = 0
	}
	if !v.EndsRound {
		return nil
	}
	if p.round++; p.round == p.settings.Rounds {
		return errors.Join(p.endRound(), errLimitReached)
	}
	return p.pause(ctx)
}

// countRest counts the run's existing messages beyond the point at which this process stopped, whether because
// of a lower limit than before, a shutdown or an error. It returns a *MismatchError if the topic holds
// different messages, or the cause of ctx if it is done first.
func (p *production) countRest(ctx context.Context) error {
	if p.run == nil {
		return nil
	}
	for ; p.number <= p.run.maxLast && p.run.mismatch == nil; p.number++ {
		if p.number%clockCheckEvery == 0 && ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p.text = p.generator.Next().AppendText(p.text[:0])
		if p.run.has(p.number) {
			_ = p.run.count(p.number, p.text) // the error is saved in p.run.mismatch
		}
	}
	return p.run.mismatch
}

// send feeds the current text to its partition, with a timestamp that precedes its due time by late.
func (p *production) send(ctx context.Context, late time.Duration) error {
	if err := p.await(ctx); err != nil {
		return err
	}
	var record send.Record
	record.Value, record.Millis, record.Due = p.text, p.millis(late), p.due
	if p.run != nil {
		p.header = p.run.appendHeader(p.header[:0], p.number)
		record.Header = p.header
	}
	if err := p.feeder.add(ctx, p.partition, &record); err != nil {
		return err
	}
	p.inRound++
	if p.out != nil {
		p.out.Write(p.text) // bufio.Writer errors are sticky and surface in Flush
		p.out.WriteByte('\n')
	}
	return nil
}

// millis returns the timestamp for the next message. The result is cached, because many messages share a due
// time.
func (p *production) millis(late time.Duration) int64 {
	if late > 0 {
		return p.start.Add(p.due - late).UnixMilli()
	}
	if p.due != p.stamped || p.stamp == 0 {
		p.stamped, p.stamp = p.due, p.start.Add(p.due).UnixMilli()
	}
	return p.stamp
}

// await waits until the next message is due.
func (p *production) await(ctx context.Context) error {
	if p.start.IsZero() {
		p.feeder.refreshNow()
		p.start = p.feeder.now
		p.begin(p.start)
	}
	switch {
	case p.schedule != nil:
		p.due = p.schedule.next()
		if due := p.start.Add(p.due); due.After(p.feeder.now) {
			return p.feeder.wait(ctx, due)
		}
		return nil
	case p.number%clockCheckEvery == 0 || p.settings.Throughput.Mode == Rounds:
		p.feeder.refreshNow()
		p.feeder.flush(p.settings.Linger)
		p.due = p.feeder.now.Sub(p.start)
		return nil
	}
	p.due = p.feeder.now.Sub(p.start) // add may have blocked and updated the clock
	return nil
}

// pause prints the end of a round and waits for the next one. It does nothing outside Rounds mode or after an
// empty round.
func (p *production) pause(ctx context.Context) error {
	if p.settings.Throughput.Mode != Rounds || p.inRound == 0 {
		return nil
	}
	if err := p.endRound(); err != nil {
		return err
	}
	p.feeder.refreshNow()
	return p.feeder.wait(ctx, p.feeder.now.Add(p.settings.Interval))
}

// flush writes the buffered output.
func (p *production) flush() {
	if p.out != nil {
		_ = p.out.Flush() // endRound checks the error when it matters
	}
}

// endRound prints the number of messages in the finished round.
func (p *production) endRound() error {
	n := p.inRound
	p.inRound = 0
	if p.out == nil || n == 0 {
		return nil
	}
	fmt.Fprintf(p.out, "%d user behavior messages produced.\n", n)
	if err := p.out.Flush(); err != nil {
		return fmt.Errorf("print messages: %w", err)
	}
	return nil
}
