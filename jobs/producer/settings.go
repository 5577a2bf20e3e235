package producer

import (
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"regexp"
	"time"

	"github.com/IBM/sarama"

	"weir/jobs/kafkaclient"
)

// Settings holds the producer's command-line settings.
type Settings struct {
	Brokers []string
	Version kafkaclient.Version
	Topic   string
	Shape   Shape
	// Throughput is the send rate. If it is unset, messages are sent in rounds with a pause of Interval between
	// them.
	Throughput Throughput
	Interval   time.Duration
	// Rounds, Records and Duration stop the producer after a number of rounds, a number of messages or an
	// elapsed time. Rounds and Records include earlier processes of the same run. Zero means no limit.
	Rounds, Records int64
	Duration        time.Duration
	// Seed is always nonzero after the flags are parsed.
	Seed uint64
	// Run is the run ID that records carry in a header. If it is empty, no header is added.
	Run string
	// Acks is the required acknowledgement level. Anything other than WaitForAll disables idempotence.
	Acks       sarama.RequiredAcks
	Idempotent bool
	Codec      sarama.CompressionCodec
	Linger     time.Duration
	// BatchSize and BufferMemory are in bytes, before compression.
	BatchSize, BufferMemory int
	// DeliveryTimeout is the delivery timeout: how long a message may remain unacknowledged.
	DeliveryTimeout time.Duration
	// Manifest and Report are optional paths of files that are written on exit.
	Manifest, Report string
	MetricsAddress   string
	Quiet            bool
}

// runForm restricts run IDs to characters that are readable in a header and in a transactional ID.
var runForm = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// read parses the raw flag values into s and validates the result.
func (s *Settings) read(w rawFlags) (err error) {
	var ok bool
	if s.Brokers, ok = kafkaclient.Brokers(w.bootstrap); !ok {
		return fmt.Errorf("invalid --bootstrap-server %q: expected a comma-separated list of host:port", w.bootstrap)
	}
	if s.Version, err = kafkaclient.ParseVersion(w.version); err != nil {
		return fmt.Errorf("--kafka-version: %w", err)
	}
	switch w.acks {
	case "all", "-1":
		s.Acks = sarama.WaitForAll
	case "1":
		s.Acks = sarama.WaitForLocal
	case "0":
		s.Acks = sarama.NoResponse
	default:
		return fmt.Errorf("invalid --acks %q: must be all, 1 or 0", w.acks)
	}
	s.Idempotent = w.idempotence && s.Acks == sarama.WaitForAll && !s.Version.IsLegacy()
	if err := s.Codec.UnmarshalText([]byte(w.codec)); err != nil {
		return fmt.Errorf("invalid --compression-type %q: must be none, gzip, snappy, lz4 or zstd", w.codec)
	}
	if s.Throughput, err = ParseThroughput(w.throughput); err != nil {
		return fmt.Errorf("invalid --throughput %w", err)
	}
	s.chooseSeed()
	return errors.Join(s.checkShape(), s.checkRun(), s.checkDelivery())
}

// chooseSeed picks a seed if none was given. The seed of a run is derived from its ID, so that it is the same
// when the run is resumed.
func (s *Settings) chooseSeed() {
	if s.Seed == 0 && s.Run != "" {
		h := fnv.New64a()
		_, _ = h.Write([]byte(s.Run)) // never fails
		s.Seed = h.Sum64()
	}
	for s.Seed == 0 {
		s.Seed = rand.Uint64()
	}
}

func (s *Settings) checkShape() error {
	// An integer part of at most 2^20 leaves a float32 with enough bits for a fraction.
	const upper, maxStay, maxZipf = 1 << 30, 1_000_000, 10
	isFraction := func(f float64) bool { return f >= 0 && f <= 1 }
	switch h := s.Shape; {
	case h.Pages < 1 || h.Pages > upper:
		return fmt.Errorf("invalid --pages %d: must be between 1 and %d", h.Pages, upper)
	case !(h.Zipf >= 0 && h.Zipf <= maxZipf):
		return fmt.Errorf("invalid --zipf %v: must be between 0 and %d", h.Zipf, maxZipf)
	case h.Zipf > 0 && h.Pages > maxZipfPages:
		return fmt.Errorf("invalid --pages %d: must be at most %d with --zipf", h.Pages, maxZipfPages)
	case h.MaxMessages < 1 || h.MaxMessages > maxStay:
		return fmt.Errorf("invalid --max-messages %d: must be between 1 and %d", h.MaxMessages, maxStay)
	case h.MaxClicks < 1 || h.MaxClicks > 1_000_000_000:
		return fmt.Errorf("invalid --max-clicks %d: must be between 1 and 1000000000", h.MaxClicks)
	case h.MaxStay < 1 || h.MaxStay > maxStay:
		return fmt.Errorf("invalid --max-stay %d: must be between 1 and %d", h.MaxStay, maxStay)
	case !isFraction(h.Bad) || !isFraction(h.Late):
		return fmt.Errorf("--bad (%v) and --late (%v) must be between 0 and 1", h.Bad, h.Late)
	case h.LateBy <= 0:
		return fmt.Errorf("invalid --late-by %s: must be greater than 0", h.LateBy)
	}
	return nil
}

func (s *Settings) checkRun() error {
	switch {
	case s.Topic == "":
		return errors.New("--topic must not be empty")
	case s.Interval < 0 || s.Rounds < 0 || s.Records < 0 || s.Duration < 0:
		return errors.New("--interval, --rounds, --num-records and --duration must not be negative")
	case s.Run != "" && !runForm.MatchString(s.Run):
		return fmt.Errorf("invalid --run-id %q: must be at most 64 letters, digits, dots, hyphens or underscores", s.Run)
	case s.Run != "" && s.Version.IsLegacy():
		return errors.New("--run-id requires Kafka 0.11 or later, which added record headers and idempotent producers")
	case s.Run != "" && !s.Idempotent:
		return errors.New("--run-id requires --acks all and --idempotence to resume without losing or duplicating messages")
	}
	return nil
}

func (s *Settings) checkDelivery() error {
	// The minimum fits one message with the longest page ID. The maximum is the brokers' default
	// message.max.bytes, less the batch header.
	const lower, upper = 1 << 10, 1_000_000
	switch {
	case s.Version.IsLegacy() && s.Codec != sarama.CompressionNone:
		return fmt.Errorf("--compression-type %s is not supported when --kafka-version is older than 0.10; use none", s.Codec)
	case s.Version.IsLegacy() && s.Shape.Late > 0:
		return errors.New("--late requires Kafka 0.10 or later, which added record timestamps")
	case s.BatchSize < lower || s.BatchSize > upper:
		return fmt.Errorf("invalid --batch-size %d: must be between %d and %d", s.BatchSize, lower, upper)
	case s.BufferMemory < s.BatchSize:
		return fmt.Errorf("invalid --buffer-memory %d: must be at least --batch-size (%d)", s.BufferMemory, s.BatchSize)
	case s.Linger < 0 || s.Linger >= s.DeliveryTimeout:
		return fmt.Errorf("invalid --linger %s: must be at least 0 and less than --delivery-timeout", s.Linger)
	case s.DeliveryTimeout < time.Second:
		return fmt.Errorf("invalid --delivery-timeout %s: must be at least 1s", s.DeliveryTimeout)
	}
	return nil
}
