package producer

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Throughput is a parsed --throughput value.
type Throughput struct {
	text string
	// Mode is Rounds in the zero value.
	Mode Mode
	// segments run in sequence. If repeat is set they loop; otherwise the last one is infinite.
	segments []segment
	repeat   bool
}

// Mode determines when messages are due.
type Mode int

// Supported modes.
const (
	// Rounds sends a few messages and then pauses, like the article's producer.
	Rounds Mode = iota
	// Unlimited sends messages as fast as possible.
	Unlimited
	// Scheduled sends messages at precomputed times.
	Scheduled
)

// segment is a period in which the rate changes linearly from one value to another.
type segment struct {
	from, to float64 // messages per second
	length   float64 // in seconds; may be infinite
}

// maxRate keeps consecutive messages at least one nanosecond apart.
const maxRate = 1e9

// throughputForms lists the forms that ParseThroughput accepts, in messages per second.
const throughputForms = "-1 (unlimited), 500 (constant), 0..5000/1m (ramp up over one minute, then 5000), 100+5000/1s/10s " +
	"(100, with a 1s burst of 5000 every 10s), or empty to send in rounds"

// ParseThroughput parses one of the forms in throughputForms.
func ParseThroughput(s string) (Throughput, error) {
	t := Throughput{text: s, Mode: Scheduled}
	wrong := func(err error) (Throughput, error) {
		return Throughput{}, fmt.Errorf("%q: %w; expected a rate in messages per second: %s", s, err, throughputForms)
	}
	rates, times, _ := strings.Cut(s, "/")
	low, high, ramp := strings.Cut(rates, "..")
	base, peak, burst := strings.Cut(rates, "+")
	var err error
	switch {
	case s == "":
		t.Mode = Rounds
	case s == "-1":
		t.Mode = Unlimited
	case ramp:
		t.segments, err = parseRamp(low, high, times)
	case burst:
		t.repeat = true
		t.segments, err = parseBurst(base, peak, times)
	default:
		t.segments, err = parseConstant(s)
	}
	if err != nil {
		return wrong(err)
	}
	return t, nil
}

func parseConstant(s string) ([]segment, error) {
	rate, err := parseRate(s)
	if err == nil && rate == 0 {
		err = fmt.Errorf("rate must be greater than 0")
	}
	return []segment{{rate, rate, math.Inf(1)}}, err
}

func parseRamp(low, high, length string) ([]segment, error) {
	from, err := parseRate(low)
	if err != nil {
		return nil, err
	}
	to, err := parseRate(high)
	if err == nil && to == 0 {
		err = fmt.Errorf("the final rate of a ramp must be greater than 0")
	}
	if err != nil {
		return nil, err
	}
	seconds, err := parseLength(length)
	return []segment{{from, to, seconds}, {to, to, math.Inf(1)}}, err
}

func parseBurst(base, peak, times string) ([]segment, error) {
	low, err := parseRate(base)
	if err != nil {
		return nil, err
	}
	high, err := parseRate(peak)
	if err == nil && high == 0 {
		err = fmt.Errorf("burst rate must be greater than 0")
	}
	if err != nil {
		return nil, err
	}
	first, second, _ := strings.Cut(times, "/")
	length, err := parseLength(first)
	if err != nil {
		return nil, err
	}
	period, err := parseLength(second)
	if err == nil && period <= length {
		err = fmt.Errorf("burst duration %s must be shorter than the period %s", first, second)
	}
	return []segment{{high, high, length}, {low, low, period - length}}, err
}

func parseRate(s string) (float64, error) {
	rate, err := strconv.ParseFloat(s, 64)
	if err != nil || !(rate >= 0 && rate <= maxRate) {
		return 0, fmt.Errorf("rate %q must be a number between 0 and %.0f", s, float64(maxRate))
	}
	return rate, nil
}

func parseLength(s string) (float64, error) {
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 {
		return 0, fmt.Errorf("%q must be a positive duration, such as 10s", s)
	}
	return d.Seconds(), nil
}

// String returns the text that was parsed.
func (t Throughput) String() string { return t.text }

// schedule yields the due time of each message in turn. A due time depends only on the message number, so a
// late message does not delay later ones.
type schedule struct {
	throughput Throughput
	n          float64 // number of the next message
	at         int     // index of the current segment
	began      float64 // start time of the current segment, in seconds
	before     float64 // number of messages due before the current segment
}

func (t Throughput) schedule() *schedule { return &schedule{throughput: t} }

// next returns the due time of the next message, relative to the start.
func (s *schedule) next() time.Duration {
	for {
		p := s.throughput.segments[s.at]
		if within := s.n - s.before; within < p.count() {
			s.n++
			return time.Duration((s.began + p.when(within)) * float64(time.Second))
		}
		s.before += p.count()
		s.began += p.length
		s.at++
		if s.at == len(s.throughput.segments) {
			s.at = 0 // only a repeating schedule reaches the end
		}
	}
}

// count returns the number of messages due in the segment. A fractional message carries over to the next
// segment.
func (p segment) count() float64 {
	if math.IsInf(p.length, 1) {
		return p.length
	}
	return (p.from + p.to) / 2 * p.length
}

// when returns the time within the segment at which n messages are due. It solves from*t + slope*t*t/2 = n, in
// a form that is also valid for a slope of 0.
func (p segment) when(n float64) float64 {
	if n == 0 {
		return 0
	}
	slope := 0.0
	if p.from != p.to {
		slope = (p.to - p.from) / p.length
	}
	return 2 * n / (p.from + math.Sqrt(p.from*p.from+2*slope*n))
}
