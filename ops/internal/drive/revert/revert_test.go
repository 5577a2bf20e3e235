package revert_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"weir/ops/internal/drive/revert"
)

// checkout is a Git repository with a stack file, a stack history and a clock that advances with every action.
type checkout struct {
	t       *testing.T
	dir     string
	now     time.Time
	history []revert.Update
}

func stackFile(cluster string) string { return "config:\n  weir:cluster: " + cluster + "\n" }

func retention(days int) string {
	return fmt.Sprintf("{topics: [{name: orders, config: {retention.ms: %d}}]}", days*86_400_000)
}

func newCheckout(t *testing.T, cluster string) *checkout {
	c := &checkout{t: t, dir: t.TempDir(), now: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
	c.git("init", "--quiet", "--initial-branch=main")
	c.apply(c.commit(cluster), cluster)
	return c
}

func (c *checkout) file() string { return filepath.Join(c.dir, "Pulumi.prod.yaml") }

func (c *checkout) git(args ...string) string {
	c.t.Helper()
	c.now = c.now.Add(time.Minute)
	cmd := exec.Command("git", append([]string{"-c", "user.name=Test", "-c", "user.email=test@example.org"}, args...)...)
	cmd.Dir, cmd.Env = c.dir, append(os.Environ(), "GIT_COMMITTER_DATE="+c.now.Format(time.RFC3339))
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (c *checkout) edit(text string) {
	c.t.Helper()
	if err := os.WriteFile(c.file(), []byte(text), 0o644); err != nil {
		c.t.Fatal(err)
	}
}

func (c *checkout) commit(cluster string) (id string) {
	c.edit(stackFile(cluster))
	c.git("add", ".")
	c.git("commit", "--quiet", "--allow-empty", "--message=Change the stack")
	return c.git("rev-parse", "HEAD")
}

// apply records an update from another checkout.
func (c *checkout) apply(commit, cluster string) {
	c.t.Helper()
	var file map[string]any
	if err := yaml.Unmarshal([]byte(stackFile(cluster)), &file); err != nil {
		c.t.Fatal(err)
	}
	config, err := json.Marshal(file["config"])
	if err != nil {
		c.t.Fatal(err)
	}
	c.now = c.now.Add(time.Minute)
	c.history = slices.Insert(c.history, 0, revert.Update{Started: c.now, Commit: commit, Config: config})
}

func withSecret(ciphertext string) string {
	return "{}\n  weir:sshPassword: {secure: 'v1:" + ciphertext + "'}"
}

// applyHidden records an update with a secret as a cloud backend does. Only ops adds the fingerprints.
func (c *checkout) applyHidden(commit, ciphertext string, byOps bool) {
	c.apply(commit, "{}")
	c.history[0].Hidden = []string{"weir:sshPassword"}
	if byOps {
		c.history[0].Message = revert.Message([]byte(stackFile(withSecret(ciphertext))))
	}
}

// unfetched is a commit that only exists in another clone.
var unfetched = strings.Repeat("a", 40)

func TestFind(t *testing.T) {
	const lowered = "topics[orders].config.retention.ms would change from 2592000000 to 604800000"
	for _, tc := range []struct {
		name string
		run  func(*checkout)
		want []string
	}{
		{"up to date", func(c *checkout) { c.apply(c.commit(retention(30)), retention(30)) }, nil},
		{"not pulled", func(c *checkout) { c.apply(unfetched, retention(30)) }, []string{lowered}},
		{"older commit checked out", func(c *checkout) {
			c.apply(c.commit(retention(30)), retention(30))
			c.git("checkout", "--quiet", "HEAD~")
		}, []string{lowered}},
		{"not pulled, with an unrelated new commit", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.commit("{topics: [{name: clicks}, {name: orders, config: {retention.ms: 604800000}}]}")
		}, []string{lowered}},
		{"not pulled, saved with a BOM and CRLF", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.edit("\ufeff" + strings.ReplaceAll(stackFile(retention(7)), "\n", "\r\n"))
		}, []string{lowered}},
		{"not pulled, and the branch had the value long ago", func(c *checkout) {
			c.apply(c.commit(retention(30)), retention(30))
			c.apply(c.commit(retention(7)), retention(7))
			c.apply(unfetched, retention(30))
		}, []string{lowered}},
		{"applied elsewhere before it was committed", func(c *checkout) {
			c.apply(c.git("rev-parse", "HEAD"), retention(30))
		}, []string{lowered}},
		{"own uncommitted edit discarded", func(c *checkout) {
			c.apply(c.git("rev-parse", "HEAD"), retention(30))
			c.history[0].Local = true
		}, nil},
		{"git revert", func(c *checkout) {
			c.apply(c.commit(retention(30)), retention(30))
			c.git("revert", "--no-edit", "HEAD")
		}, nil},
		{"squashed", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.commit(retention(30))
		}, nil},
		{"squashed with another value", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.commit(retention(14))
		}, nil},
		{"squashed, then reverted", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.commit(retention(30))
			c.commit(retention(7))
		}, nil},
		{"rebased, then the topic is removed", func(c *checkout) {
			c.apply(c.commit(retention(30)), retention(30))
			c.git("commit", "--quiet", "--amend", "--message=Keep orders longer")
			c.edit(stackFile("{topics: []}"))
		}, nil},
		{"first change squashed, second not pulled", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.commit(retention(30))
			c.apply(unfetched, retention(7))
		}, []string{"topics[orders].config.retention.ms would change from 604800000 to 2592000000"}},
		{"ACL and user not pulled", func(c *checkout) {
			base := "{users: {shop: {read: [orders]}}}"
			c.apply(c.commit(base), base)
			c.apply(unfetched, "{users: {shop: {read: [refunds, orders]}, audit: {read: [orders]}}}")
		}, []string{"users.audit would be removed", "users.shop.read[refunds] would be removed"}},
		{"revoked ACL not pulled", func(c *checkout) {
			base := "{users: {shop: {read: [orders, refunds]}}}"
			c.apply(c.commit(base), base)
			c.apply(unfetched, "{users: {shop: {read: [orders]}}}")
		}, []string{"users.shop.read[refunds] would be added back"}},
		{"secret not pulled", func(c *checkout) {
			old := "{}\n  weir:sshPassword: {secure: 'v1:old'}"
			c.apply(c.commit(old), old)
			c.apply(unfetched, "{}\n  weir:sshPassword: {secure: 'v1:new'}")
		}, []string{"weir:sshPassword would revert to its previous value"}},
		{"hidden secret not pulled", func(c *checkout) {
			c.applyHidden(c.commit(withSecret("old")), "old", true)
			c.applyHidden(unfetched, "new", true)
		}, []string{"weir:sshPassword would revert to its previous value"}},
		{"added hidden secret not pulled", func(c *checkout) {
			c.applyHidden(unfetched, "new", true)
			c.edit(stackFile("{}"))
		}, []string{"weir:sshPassword would be removed"}},
		{"hidden secret changed", func(c *checkout) {
			c.applyHidden(c.commit(withSecret("old")), "old", false)
			c.applyHidden(unfetched, "old", true)
			c.edit(stackFile(withSecret("new")))
		}, nil},
		{"hidden secret reverted in a commit", func(c *checkout) {
			c.applyHidden(c.commit(withSecret("old")), "old", true)
			c.applyHidden(c.commit(withSecret("new")), "new", true)
			c.commit(withSecret("old"))
		}, nil},
		{"hidden secret last applied without a fingerprint", func(c *checkout) {
			c.applyHidden(c.commit(withSecret("old")), "old", true)
			c.applyHidden(unfetched, "old", false)
		}, nil},
		{"shallow clone", func(c *checkout) {
			c.commit(retention(7))
			c.apply(unfetched, retention(30))
			c.cloneShallow()
		}, []string{"topics[orders].config.retention.ms would change from 2592000000 to 604800000"}},
		{"untracked file", func(c *checkout) {
			c.apply(unfetched, retention(30))
			c.git("rm", "--quiet", "--cached", c.file())
			c.git("commit", "--quiet", "--message=Stop tracking the stack file")
		}, nil},
	} {
		t.Run(tc.name, func(t *testing.T) {
			c := newCheckout(t, retention(7))
			tc.run(c)
			reverts, err := revert.Find(t.Context(), c.dir, c.file(), func() ([]revert.Update, error) { return c.history, nil })
			var got []string
			for _, r := range reverts {
				got = append(got, r.Change)
			}
			if err != nil || !slices.Equal(got, tc.want) {
				t.Errorf("got %q, %v; want %q", got, err, tc.want)
			}
		})
	}
}

// cloneShallow continues in a clone that has only the last commit.
func (c *checkout) cloneShallow() {
	origin := c.dir
	c.dir = c.t.TempDir()
	c.git("clone", "--quiet", "--depth=1", "file://"+origin, ".")
}

func TestFind_ShallowCloneWithLaterCommitCannotTell(t *testing.T) {
	c := newCheckout(t, retention(7))
	c.apply(c.commit(retention(30)), retention(30))
	c.commit(retention(7))
	c.cloneShallow()
	if got, err := revert.Find(t.Context(), c.dir, c.file(), func() ([]revert.Update, error) { return c.history, nil }); len(got) > 0 || !errors.Is(err, revert.ErrShallow) {
		t.Errorf("got %v, %v; want ErrShallow", got, err)
	}
}
