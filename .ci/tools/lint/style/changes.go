package main

import (
	"bytes"
	"fmt"
	"math"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// lineRange is the lines from first up to, but excluding, end.
type lineRange struct{ first, end int }

type changedLines []lineRange

func (c changedLines) contains(line int) bool {
	return slices.ContainsFunc(c, func(r lineRange) bool { return r.first <= line && line < r.end })
}

// changedFiles returns the lines of Go files that differ between base and the work tree, by path relative to root.
// Changes of indentation and alignment do not count, because gofmt makes them in the neighbors of an edited line.
func changedFiles(root, base string) (map[string]changedLines, error) {
	if _, err := git(root, "cat-file", "-e", base+"^{commit}"); err != nil {
		return nil, fmt.Errorf("commit %.8s is not in the Git history: %w\nhint: in a shallow clone, run `git fetch --unshallow`",
			base, err)
	}
	// The flags override the user's Git configuration.
	diff, err := git(root, "diff", "--unified=0", "--inter-hunk-context=0", "--ignore-space-change", "--find-renames",
		"--diff-algorithm=histogram", "--relative", "--no-prefix", "--no-color", "--no-ext-diff", "--no-textconv",
		base, "--", "*.go")
	if err != nil {
		return nil, err
	}
	changes, err := parseDiff(diff)
	if err != nil {
		return nil, err
	}
	untracked, err := git(root, "ls-files", "-z", "--others", "--exclude-standard", "--", "*.go")
	if err != nil {
		return nil, err
	}
	for path := range strings.SplitSeq(untracked, "\x00") {
		if path != "" {
			changes[path] = changedLines{{1, math.MaxInt}}
		}
	}
	return changes, nil
}

var hunkHeader = regexp.MustCompile(`^@@ -\S+ \+(\d+)(?:,(\d+))? @@`)

// parseDiff returns the added lines of a unified diff that has no context lines and no path prefixes.
func parseDiff(diff string) (map[string]changedLines, error) {
	changes := map[string]changedLines{}
	var path string
	inHeader := false // an added line may look like a file name
	for line := range strings.Lines(diff) {
		switch {
		case strings.HasPrefix(line, "diff "):
			inHeader = true
		case inHeader && strings.HasPrefix(line, "+++ "):
			inHeader = false
			path = strings.TrimRight(strings.TrimPrefix(line, "+++ "), "\t\n")
			if unquoted, err := strconv.Unquote(path); err == nil {
				path = unquoted
			}
		case strings.HasPrefix(line, "@@ "):
			added, err := parseHunkHeader(line)
			if err != nil {
				return nil, err
			}
			if added.first < added.end {
				changes[path] = append(changes[path], added)
			}
		}
	}
	return changes, nil
}

func parseHunkHeader(line string) (lineRange, error) {
	match := hunkHeader.FindStringSubmatch(line)
	if match == nil {
		return lineRange{}, fmt.Errorf("invalid hunk header %q", line)
	}
	first, err := strconv.Atoi(match[1])
	if err != nil {
		return lineRange{}, err
	}
	if match[2] == "" {
		return lineRange{first, first + 1}, nil
	}
	count, err := strconv.Atoi(match[2])
	return lineRange{first, first + count}, err
}

func git(dir string, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("git", args...)
	cmd.Dir = dir
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(out), nil
}
