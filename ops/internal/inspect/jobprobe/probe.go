// Package jobprobe finds out why the demo's producer or calculator has crashed, or could not start again. It reads the job's
// directory and journal, so it does not need a running job.
package jobprobe

import (
	"context"
	_ "embed"
	"fmt"
	"path"
	"strings"
	"time"

	"weir/jobs/popularity/request"
	"weir/ops/internal/inspect/verify/report"
	"weir/provision/inventory"
	jobspec "weir/provision/job"
	"weir/provision/machine/unit"
	"weir/provision/remote"
	"weir/provision/remote/timeout"
)

//go:embed probe.sh
var script string

const (
	// probeTimeout allows for a busy machine. The script normally takes a few milliseconds.
	probeTimeout = 7 * time.Second
	// maxOutputBytes allows for 12 journal lines of 16 kB.
	maxOutputBytes = 256 << 10
)

// Problem is the reason why a job cannot start. The zero value means that none was found.
type Problem struct {
	// Found is untrusted text.
	Found string
	// Fix starts with a command. It is empty if no command is known to help.
	Fix string
}

// Supports reports whether a job is a producer or a calculator in Go.
func Supports(job inventory.Job) bool { return job.Kind == "producer" || job.Kind == "popularity" }

// Rebuild returns the fix for a calculator whose state is unusable.
func Rebuild(job inventory.Job) string {
	return "`ops job rebuild " + job.Name + "`, which recounts only the records that topic " + job.Topic + " still retains"
}

// Republish returns the fix for a calculator whose snapshot topic differs from its state.
func Republish(job inventory.Job) string {
	return "`ops job rebuild " + job.Name + " --keep-totals`, which publishes the totals again"
}

// FromSnapshots returns the fix for a calculator whose files are damaged.
func FromSnapshots(job inventory.Job) string {
	return "`ops job rebuild " + job.Name + " --from-snapshots`, which keeps the published totals"
}

// Run inspects a job whose unit is installed. It reads the journal only if crashed is true.
func Run(ctx context.Context, on remote.Runner, job inventory.Job, crashed bool) (Problem, error) {
	ctx, cancel := timeout.Limit(ctx, probeTimeout)
	defer cancel()
	token := ""
	if job.Page != nil && job.Page.Access == "token" {
		token = request.TokenFile
	}
	variables := fmt.Sprintf("config= unit=%s crashed=%t token=%s min_token=%d\n", remote.Quote(job.Unit), crashed, remote.Quote(token), request.MinTokenLength)
	out, err := on.Run(ctx, remote.Script{Step: "inspect job " + job.Name, Text: variables + unit.FilesScript + script, Root: true, Limit: maxOutputBytes})
	if err != nil {
		return Problem{}, err
	}
	return evaluate(job, string(out.Stdout))
}

// evaluate prefers the problems whose fixes keep the totals.
func evaluate(job inventory.Job, output string) (Problem, error) {
	facts := map[string]string{}
	var journal []string
	for line := range strings.Lines(output) {
		if f := strings.Split(strings.TrimSpace(line), "\t"); f[0] == "installation" && len(f) == 4 {
			return Problem{remote.Plain(f[1] + "/" + f[2] + " " + f[3]), report.Repair}, nil
		}
		if key, value, _ := strings.Cut(strings.TrimSpace(line), " "); key == "log" {
			journal = append(journal, value)
		} else if facts[key] == "" {
			facts[key] = remote.Plain(value)
		}
	}
	user, dir := facts["user"], path.Clean(facts["dir"])
	run := func(command string) string { // a job with a reset restart counter counts as stable sooner
		return report.SSHTo(inventory.Machine{Name: job.Machine}, command+" && systemctl reset-failed "+remote.Quote(job.Unit))
	}
	switch {
	case user == "" || !path.IsAbs(dir) || dir == "/":
		return Problem{}, fmt.Errorf("%s has no user or no working directory", job.Unit)
	case facts["missing"] != "":
		return Problem{"its working directory " + dir + " is missing", report.Repair}, nil
	case facts["inaccessible"] != "":
		return Problem{
			fmt.Sprintf("%s has the wrong owner or mode for user %s", facts["inaccessible"], user),
			run(fmt.Sprintf("chown -hR %s: %s && chmod -R u+rwX %[2]s", remote.Quote(user), remote.Quote(dir+"/"))),
		}, nil
	case facts["short"] != "":
		file := path.Join(dir, request.TokenFile)
		return Problem{
			"the access token in " + file + " is too short",
			run("rm "+remote.Quote(file)+" && systemctl restart "+remote.Quote(job.Unit)) + ", which creates a new token",
		}, nil
	}
	message := exitMessage(journal)
	if cause, damaged := strings.CutSuffix(message, "; "+request.DamageAdvice); damaged {
		return Problem{cause, FromSnapshots(job)}, nil
	}
	if cause, otherTopic := strings.CutSuffix(message, "; "+request.ChoiceAdvice); otherTopic {
		return Problem{cause, jobspec.NewTopicAdvice(job.Name)}, nil
	}
	if cause, fenced := strings.CutSuffix(message, "; "+request.FencedAdvice); fenced {
		return Problem{cause, Republish(job) + ", after you have stopped the other calculator"}, nil
	}
	if strings.Contains(message, request.RebuildCommand) {
		return Problem{named(message, job), Rebuild(job)}, nil
	}
	return Problem{Found: message}, nil
}

// named puts the job's name into the commands of a calculator's message.
func named(message string, job inventory.Job) string {
	return strings.ReplaceAll(message, "`ops job rebuild NAME", "`ops job rebuild "+job.Name)
}
