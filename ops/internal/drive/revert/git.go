package revert

import (
	"context"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// repository reads the Git history of one stack file. It caches results, because many settings share a commit.
type repository struct {
	dir, name string
	shallow   bool
	ancestors map[string]bool
	versions  map[string]settings
	recent    map[time.Time][]string
	// included lists the files that the stack file now includes, relative to root.
	root     string
	included []string
}

// open returns nil if the file is not tracked by Git.
func open(ctx context.Context, file string) *repository {
	r := &repository{
		dir: filepath.Dir(file), name: "./" + filepath.Base(file),
		ancestors: map[string]bool{}, versions: map[string]settings{}, recent: map[time.Time][]string{},
	}
	shallow, err := r.git(ctx, "rev-parse", "--is-shallow-repository")
	if err != nil {
		return nil
	}
	r.shallow = strings.TrimSpace(shallow) != "false"
	if _, err := r.git(ctx, "cat-file", "-e", "HEAD:"+r.name); err != nil {
		return nil
	}
	return r
}

func (r *repository) git(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir = r.dir
	out, err := cmd.Output()
	return string(out), err
}

// objectName matches a SHA-1 or SHA-256 object name. Commit ids come from a shared backend and are not trusted.
var objectName = regexp.MustCompile(`^[0-9a-f]{40,64}$`)

// contains reports whether a commit is HEAD or one of its ancestors.
func (r *repository) contains(ctx context.Context, commit string) bool {
	found, cached := r.ancestors[commit]
	if !cached && objectName.MatchString(commit) {
		_, err := r.git(ctx, "merge-base", "--is-ancestor", commit, "HEAD")
		found = err == nil
		r.ancestors[commit] = found
	}
	return found
}

// at returns the settings in a commit. They are empty if the file is missing or invalid there.
func (r *repository) at(ctx context.Context, commit string) settings {
	s, cached := r.versions[commit]
	if !cached {
		if text, err := r.git(ctx, "show", commit+":"+r.name); err == nil {
			s, _, _ = parseIncluding([]byte(text), r.reader(ctx, commit))
		}
		r.versions[commit] = s
	}
	return s
}

// reaches reports whether the history goes back to a given time. A shallow clone's history may not.
func (r *repository) reaches(ctx context.Context, t time.Time) bool {
	return !r.shallow || r.tipAt(ctx, t) != ""
}

// tipAt returns the commit that was the tip of the branch at a given time, or "".
func (r *repository) tipAt(ctx context.Context, t time.Time) string {
	tip, _ := r.git(ctx, "rev-list", "-1", "--first-parent", "--min-age="+strconv.FormatInt(t.Unix(), 10), "HEAD")
	return tip
}

// since returns the commit that was the tip of the branch at a given time, and the later commits that changed the file
// or its included files.
func (r *repository) since(ctx context.Context, t time.Time) []string {
	commits, cached := r.recent[t]
	if !cached {
		seconds := strconv.FormatInt(t.Unix(), 10)
		later, _ := r.git(ctx, "rev-list", "--max-age="+seconds, "HEAD", "--", r.name)
		if len(r.included) > 0 {
			more, _ := r.git(ctx, append([]string{"-C", r.root, "--literal-pathspecs", "rev-list", "--max-age=" + seconds, "HEAD", "--"}, r.included...)...)
			later += more
		}
		commits = strings.Fields(r.tipAt(ctx, t) + later)
		r.recent[t] = commits
	}
	return commits
}
