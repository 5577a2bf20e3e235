// Style checks the Go lines below the working directory that have changed since a commit, including uncommitted and
// untracked files. It skips generated files. Do not rewrite other lines only to follow its rules.
//
//	style COMMIT
//
// The rules are:
//
//   - A line has at most 120 columns. A tab counts as four, and string literals do not count.
//   - The head of an if or switch only declares or assigns what it tests, unlike `if f(); done {`.
//   - && and || are not mixed without parentheses.
//   - A range clause declares its variables, unlike `for _, o.Partition = range all {`.
//   - An if statement selects a value, not a map[bool] literal.
//
// It only parses the changed files, so it needs no build. Existing linters cover little of this: lll counts string
// literals, and go-critic's initClause accepts any assignment and needs type information.
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: style COMMIT")
		os.Exit(2)
	}
	problems, err := check(".", os.Args[1])
	if err != nil {
		fmt.Fprintln(os.Stderr, "style:", err)
		os.Exit(2)
	}
	for _, problem := range problems {
		fmt.Fprintln(os.Stderr, problem)
	}
	if len(problems) > 0 {
		os.Exit(1)
	}
}

// check returns the violations in the lines below root that have changed since base, ordered by file and line.
func check(root, base string) ([]string, error) {
	changes, err := changedFiles(root, base)
	if err != nil {
		return nil, err
	}
	var problems []string
	for _, path := range slices.Sorted(maps.Keys(changes)) {
		source, err := os.ReadFile(filepath.Join(root, path))
		if err != nil {
			return nil, err
		}
		found, err := violations(path, source)
		if err != nil {
			return nil, err
		}
		for _, v := range found {
			if slices.ContainsFunc(v.lines, changes[path].contains) {
				problems = append(problems, fmt.Sprintf("%s:%d: %s", path, v.lines[0], v.message))
			}
		}
	}
	return problems, nil
}
