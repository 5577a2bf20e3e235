package verify

import (
	"context"
	"fmt"
	"slices"

	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/ui/table"
	"weir/provision/kafka/data/internaltopic"
	"weir/provision/kafka/startcheck"
	"weir/provision/message/phrase"
	"weir/provision/remote/parallel"
)

// checkSavedRecords names the records that brokers have saved before they truncated them, for as long as their files
// exist. It only warns, because checkLostRecords reports the loss.
func checkSavedRecords(ctx context.Context, c *checker, r *recorder) {
	saved := slices.Concat(parallel.Map(c.reachableBrokerMachines(ctx), func(name string) []startcheck.Saved {
		found, err := startcheck.ListSaved(ctx, c.On(name), c.cluster.Kafka.LogDirs(name))
		if err != nil {
			r.fail(report.Unchecked(name, "for saved records", err))
		}
		return found
	})...)
	startcheck.MarkCopies(saved)
	for _, s := range saved {
		what, _ := savedAdvice(s)
		r.note("saved on %s: %s %s: %s", s.Machine, phrase.Count(s.Records, "record"), what, s)
	}
	r.warn(savedWarnings(saved)...)
}

// savedWarnings returns one warning for each machine, topic and kind of file.
func savedWarnings(saved []startcheck.Saved) (all []string) {
	kind := func(s startcheck.Saved) string {
		what, _ := savedAdvice(s)
		return s.Machine + " " + s.Topic + " " + what
	}
	for _, same := range table.Group(saved, kind) {
		var files []string
		var records int64
		for _, s := range same {
			files = append(files, s.String())
			records += s.Records
		}
		what, next := savedAdvice(same[0])
		all = append(all, fmt.Sprintf("%s has saved %s %s: %s; %s (%s#saved-records)",
			same[0].Machine, phrase.Count(records, "record"), what, phrase.List(files), next, startcheck.Manual))
	}
	return all
}

// savedAdvice describes the records in a file, and the next step.
func savedAdvice(s startcheck.Saved) (what, next string) {
	switch {
	case s.Copy:
		return "that another file has too", "delete the copies together with that file"
	case s.Undecided:
		return "of transactions with an unknown outcome", "review them, and then delete the files"
	case internaltopic.Is(s.Topic):
		return "that an internal topic has lost", "do not produce them again, and delete the files"
	}
	return "that the leader had lost", "produce them again, and then delete the files"
}
