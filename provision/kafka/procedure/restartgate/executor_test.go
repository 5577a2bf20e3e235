package restartgate

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestExecute_IsTheOnlyCodeThatChangesVotes(t *testing.T) {
	changes := regexp.MustCompile(`\.(AddVoter|RemoveVoter|ClearOwnVote)\(`)
	var callers []string
	for _, root := range []string{"provision", "infra", "ops"} {
		err := filepath.WalkDir("../../../../"+root, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			if changes.Match(text) {
				callers = append(callers, strings.TrimPrefix(path, "../../../../"))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	// Package cluster only passes the requests on.
	if want := []string{"provision/kafka/cluster/quorum.go", "provision/kafka/procedure/restartgate/executor.go"}; !slices.Equal(callers, want) {
		t.Errorf("got %q, want %q", callers, want)
	}
}
