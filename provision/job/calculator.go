package job

import (
	"context"
	_ "embed"
	"path"
	"slices"
	"strings"

	"weir/provision/remote"
)

// TakeOverRequest is the file that lets a fenced calculator publish again. The calculator defines the same name.
const TakeOverRequest = ".weir-popularity-take-over"

// SnapshotSuffix follows the name of a calculator's input topic in the name of its snapshot topic.
const SnapshotSuffix = ".popularity"

//go:embed take_over.sh
var takeOverScript string

// IsCalculator reports whether the job runs weir's calculator in Go.
func (s Spec) IsCalculator() bool { return path.Base(s.Binary) == "weir-popularity" }

// Topic returns the value of the job's --topic flag, or "".
func (s Spec) Topic() string {
	for _, arg := range slices.Backward(s.Args) {
		if topic, found := strings.CutPrefix(arg, "--topic="); found {
			return topic
		}
	}
	return ""
}

// TakeOver tells a calculator that it is the declared job. It has no effect unless the calculator is fenced.
func (s Spec) TakeOver(ctx context.Context, on remote.Runner) error {
	text := "file=" + remote.Quote(path.Join(s.WithDefaults().StateDir, TakeOverRequest)) + "\n" + takeOverScript
	_, err := on.Run(ctx, remote.Script{Step: "confirm job " + s.Name, Text: text, Root: true})
	return err
}

// NewTopicAdvice returns the choices for a calculator whose totals belong to another topic. It starts with a
// command.
func NewTopicAdvice(job string) string {
	command := "`ops job rebuild " + job
	return command + " --keep-totals --from earliest|latest|TIME` to keep the totals, or " +
		command + "` to start from zero (docs/your-site.md#a-new-or-restored-topic)"
}
