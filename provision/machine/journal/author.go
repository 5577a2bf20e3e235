package journal

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Author identifies the origin of a run's changes.
type Author struct {
	// User and Host name the account and the workstation that run weir.
	User, Host string
	// Commit is the result of [Commit] for the project.
	Commit string
	// Run is the id of the run's log.
	Stack, Run string
}

// maxActionBytes keeps a line below the 8 KiB at which rsyslog truncates it, even if every byte is escaped.
const maxActionBytes = 1800

// line returns an action in logfmt. No value can add a line or a field.
func (a Author) line(action string) string {
	if len(action) > maxActionBytes {
		action = strings.ToValidUTF8(action[:maxActionBytes], "") + "..."
	}
	return fmt.Sprintf("user=%s host=%s commit=%s stack=%s run=%s action=%q\n", field(a.User), field(a.Host), field(a.Commit), field(a.Stack), field(a.Run), action)
}

func field(value string) string {
	if value == "" {
		return "none"
	}
	if quoted := strconv.Quote(value); quoted != `"`+value+`"` || strings.ContainsAny(value, " =") {
		return quoted
	}
	return value
}

// gitTimeout allows for a large repository on a cold disk.
const gitTimeout = 10 * time.Second

// Commit returns the commit that is checked out in a project, or "" if the project is not in a Git repository. It appends
// "-dirty" if the project has uncommitted changes, or an untracked YAML file, which may be a stack file. The salt
// that a run adds to a stack file is not a change.
func Commit(project string) string {
	if project == "" {
		return ""
	}
	ctx, cancel := context.WithTimeout(context.Background(), gitTimeout)
	defer cancel()
	out, err := exec.CommandContext(ctx, "git", "-C", project, "--no-optional-locks", "status", "--porcelain=v2", "--branch", "--untracked-files=all", "--no-renames", "-z", "--", ".").Output()
	if err != nil {
		return ""
	}
	var commit, suffix string
	for entry := range strings.SplitSeq(string(out), "\x00") {
		switch kind, rest, _ := strings.Cut(entry, " "); kind {
		case "#":
			if id, ok := strings.CutPrefix(rest, "branch.oid "); ok && id != "(initial)" {
				commit = id
			}
		case "?":
			if ext := filepath.Ext(rest); ext == ".yaml" || ext == ".yml" {
				suffix = "-dirty"
			}
		case "1":
			const pathField = 8 // see "Changed Tracked Entries" in git-status(1)
			if fields := strings.SplitN(rest, " ", pathField); suffix == "" && !onlyGainedSalt(ctx, project, fields[len(fields)-1]) {
				suffix = "-dirty"
			}
		case "u":
			suffix = "-dirty"
		}
	}
	if commit == "" {
		return ""
	}
	return commit + suffix
}

// addedSalt matches the hunks of a diff that only adds the line with the salt.
var addedSalt = regexp.MustCompile(`^-\d+,0 \+\d+ @@.*\n\+encryptionsalt: \S+\r?\n$`)

// onlyGainedSalt reports whether a file, named relative to the repository, differs from its commit only by a new salt.
func onlyGainedSalt(ctx context.Context, project, file string) bool {
	diff, err := exec.CommandContext(ctx, "git", "-C", project, "--no-optional-locks", "diff-index", "--unified=0", "HEAD", "--", ":(top,literal)"+file).Output()
	_, hunks, _ := strings.Cut(string(diff), "\n@@ ")
	return err == nil && addedSalt.MatchString(hunks)
}
