package startcheck

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/layout"
	"weir/provision/remote"
)

// Wait describes a broker that its check holds back.
type Wait struct {
	// Bounded is true if the broker starts automatically after a time. Stuck is true if it does not, and no other broker has
	// taken over when it could have.
	Bounded, Stuck bool
	// Replicas lists the incomplete replicas that the broker could lead. It omits the replicas of an empty log directory.
	Replicas []Shortfall
}

// Shortfall is a range of committed offsets that a replica is missing.
type Shortfall struct {
	Topic     string
	Partition int32
	// End is the first missing offset. Committed is the high watermark, or -1 if it was lost too.
	End, Committed int64
}

// Name returns the name of the partition.
func (s Shortfall) Name() string { return fmt.Sprintf("%s-%d", s.Topic, s.Partition) }

func (s Shortfall) String() string {
	if s.Committed < 0 {
		return s.Name() + " (all earlier offsets)"
	}
	return fmt.Sprintf("%s (offsets %d to %d)", s.Name(), s.End, s.Committed-1)
}

// Topics returns the sorted topics of the replicas.
func (w Wait) Topics() (all []string) {
	for _, r := range w.Replicas {
		all = append(all, r.Topic)
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// Records returns the number of missing offsets.
func (w Wait) Records() (n int64) {
	for _, r := range w.Replicas {
		n += r.Committed - r.End
	}
	return n
}

var waitingLine = regexp.MustCompile(`(?m)^([\w.-]{1,249}) (\d{1,9}) (\d{1,18}) (\d{1,18})$`)

// ReadWait returns the details of a broker whose unit is waiting.
func ReadWait(ctx context.Context, on remote.Runner) (Wait, error) {
	text, err := readState(ctx, on, "read the start check's wait", stateFile("waiting"))
	kind, _, _ := strings.Cut(text, "\n")
	w := Wait{Bounded: kind == "bounded", Stuck: kind == "stuck"}
	for _, m := range waitingLine.FindAllStringSubmatch(text, -1) {
		w.Replicas = append(w.Replicas, Shortfall{m[1], int32(number(m[2])), number(m[3]), number(m[4])})
	}
	return w, err
}

// Override stops a waiting unit, and lets it start without a wait during the next minute.
func Override(ctx context.Context, on remote.Runner, unit string) error {
	if err := machine.StopUnit(ctx, on, unit, false); err != nil {
		return err
	}
	_, err := on.Run(ctx, remote.Script{Step: "override the start check", Text: "touch " + remote.Quote(OverrideFile(unit)) + "\n", Root: true})
	return err
}

// stateFile returns the path of a file that the check writes. It is outside the data directories, whose loss it describes.
func stateFile(name string) string { return layout.Default("kafka").LogDir + "/start-check." + name }

// maxStateBytes allows for three crashes of a broker with 50,000 replicas.
const maxStateBytes = 16 << 20

// readState returns "" for a missing file.
func readState(ctx context.Context, on remote.Runner, step, path string) (string, error) {
	res, err := on.Run(ctx, remote.Script{Step: step, Text: fmt.Sprintf("if [ -f %[1]s ]; then cat -- %[1]s; fi\n", remote.Quote(path)), Root: true, Limit: maxStateBytes})
	return string(res.Stdout), err
}

// number parses digits whose length a pattern has limited.
func number(text string) int64 {
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}
