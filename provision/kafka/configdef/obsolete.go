package configdef

import (
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// removedWithoutTable lists the broker settings that only releases without a table had.
var removedWithoutTable = []string{"log.cleanup.interval.mins", "quota.consumer.default", "quota.producer.default"}

// Obsolete reports whether an earlier release of Kafka defined a setting that this one does not.
func (r Release) Obsolete(scope Scope, name string) bool {
	if r.version == nil || r.Defines(scope, name) {
		return false
	}
	if scope == Broker && slices.Contains(removedWithoutTable, name) {
		return true
	}
	files, _ := fs.Glob(tables, "[0-9]*.tsv") // the pattern is valid
	for _, file := range files {
		series := strings.TrimSuffix(file, ".tsv")
		if slices.Compare(versionNumbers(series), r.version) < 0 && Of(series).Defines(scope, name) {
			return true
		}
	}
	return false
}

// versionNumbers returns the leading numbers of a version such as "3.9.2".
func versionNumbers(version string) (numbers []int) {
	for part := range strings.SplitSeq(version, ".") {
		n, err := strconv.Atoi(part)
		if err != nil {
			break
		}
		numbers = append(numbers, n)
	}
	return numbers
}
