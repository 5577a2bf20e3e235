package release

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

// mavenTool returns the Maven client, which is s.Maven or mvn by default.
func (s *Store) mavenTool() tool {
	t := tool{command: s.Maven, install: "install Maven (Debian and Ubuntu: apt-get install maven)"}
	if t.command == "" {
		t.command = "mvn"
	}
	return t
}

// fromMaven fetches all items in a single Maven invocation.
func (s *Store) fromMaven(ctx context.Context, tmp string, items []Item) error {
	if len(items) == 0 {
		return nil
	}
	s.report("fetching", count(len(items), "file")+" with Maven", totalSize(items))
	dir := filepath.Join(tmp, "maven")
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	if err := writePOM(filepath.Join(dir, "pom.xml"), copyPOM(items, filepath.Join(dir, "out"))); err != nil {
		return err
	}
	// The plugin version is left to the installed Maven's default, because a corporate mirror will have that
	// version and the copy goal behaves the same in all of them. Without --update-snapshots, Maven would not
	// retry an artifact that it once failed to find, even long after the cause was fixed.
	failed := s.mavenTool().run(ctx, dir, items,
		"--batch-mode", "--quiet", "--update-snapshots", "-Dstyle.color=never", "dependency:copy")
	return s.collect(items, "Maven", func(i Item) string { return filepath.Join(dir, "out", i.checksum()) }, failed)
}

// pom is the minimal subset of a Maven POM that this package needs.
type pom struct {
	XMLName      xml.Name     `xml:"http://maven.apache.org/POM/4.0.0 project"`
	Model        string       `xml:"modelVersion"`
	Group        string       `xml:"groupId"`
	Artifact     string       `xml:"artifactId"`
	Version      string       `xml:"version"`
	Packaging    string       `xml:"packaging"`
	Dependencies []coordinate `xml:"dependencies>dependency,omitempty"`
	Build        *pomBuild    `xml:"build"`
}

type pomBuild struct {
	Plugins []pomPlugin `xml:"plugins>plugin"`
}

type pomPlugin struct {
	Group    string       `xml:"groupId"`
	Artifact string       `xml:"artifactId"`
	Output   string       `xml:"configuration>outputDirectory"`
	Items    []coordinate `xml:"configuration>artifactItems>artifactItem"`
}

// coordinate identifies a Maven artifact. It is used both for dependencies and for items to copy.
type coordinate struct {
	Group      string         `xml:"groupId"`
	Artifact   string         `xml:"artifactId"`
	Version    string         `xml:"version"`
	Classifier string         `xml:"classifier,omitempty"`
	Type       string         `xml:"type"`
	File       string         `xml:"destFileName,omitempty"`
	Exclusions *pomExclusions `xml:"exclusions"`
}

type pomExclusions struct {
	Artifacts []pomExclusion `xml:"exclusion"`
}

type pomExclusion struct {
	Group    string `xml:"groupId"`
	Artifact string `xml:"artifactId"`
}

// parseCoordinate parses a coordinate that matches mavenPattern.
func parseCoordinate(s string) (coordinate, error) {
	m := mavenPattern.FindStringSubmatch(s)
	if m == nil {
		return coordinate{}, fmt.Errorf("invalid Maven coordinate %q: expected group:artifact:version[:classifier][@type]", s)
	}
	c := coordinate{Group: m[1], Artifact: m[2], Version: m[3], Classifier: m[4], Type: m[5]}
	if c.Type == "" {
		c.Type = "jar"
	}
	return c, nil
}

// String returns the coordinate in the form that parseCoordinate reads.
func (c coordinate) String() string {
	s := c.Group + ":" + c.Artifact + ":" + c.Version
	if c.Classifier != "" {
		s += ":" + c.Classifier
	}
	if c.Type != "jar" {
		s += "@" + c.Type
	}
	return s
}

func newPOM() pom {
	return pom{Model: "4.0.0", Group: "weir", Artifact: "fetch", Version: "1", Packaging: "pom"}
}

// copyPOM returns a POM that copies each item to out, named by its checksum. It uses artifact items rather than
// dependencies so that Maven skips transitive resolution. That is twice as fast with an empty local repository,
// and it allows two versions of the same artifact in one run.
func copyPOM(items []Item, out string) pom {
	plugin := pomPlugin{Group: "org.apache.maven.plugins", Artifact: "maven-dependency-plugin", Output: out}
	for _, i := range items {
		c, err := parseCoordinate(i.Maven)
		if err != nil {
			panic(err) // unreachable: the lock has been validated
		}
		c.File = i.checksum()
		plugin.Items = append(plugin.Items, c)
	}
	p := newPOM()
	p.Build = &pomBuild{Plugins: []pomPlugin{plugin}}
	return p
}

func writePOM(file string, p pom) error {
	data, err := xml.MarshalIndent(p, "", "  ")
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return os.WriteFile(file, append([]byte(xml.Header), data...), 0o644)
}

func totalSize(items []Item) int64 {
	var n int64
	for _, i := range items {
		n += i.Size
	}
	return n
}

const (
	// toolGrace is how long a canceled client has to exit before it is killed.
	toolGrace = 5 * time.Second
	// outputTail is how many trailing bytes of a client's output are included in an error.
	outputTail = 4096
)

// tool is an ecosystem's standard client. Running it means that the user's settings, mirrors, proxies and
// credentials apply.
type tool struct {
	command string
	install string
}

// path looks up the tool's executable. items are only used in the error.
func (t tool) path(items []Item) (string, error) {
	path, err := exec.LookPath(t.command)
	if err != nil {
		return "", &MissingToolError{Tool: t.command, Install: t.install, Items: names(items)}
	}
	return path, nil
}

// run runs the client in dir to fetch items. It returns a *MissingToolError, a *FetchError or the context's
// error.
func (t tool) run(ctx context.Context, dir string, items []Item, args ...string) error {
	path, err := t.path(items)
	if err != nil {
		return err
	}
	var output tail
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "TERM=dumb")
	cmd.Stdout, cmd.Stderr = &output, &output
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = toolGrace
	if err := cmd.Run(); err != nil {
		return &FetchError{Tool: t.command, Items: names(items), Output: output.String(), Err: errors.Join(err, ctx.Err())}
	}
	return nil
}

// collect adds the file that the client downloaded to path(i) to the store, for each item. Downloaded files are
// kept even if the client failed, so that the next run has less to do. The error lists the items that are still
// missing.
func (s *Store) collect(items []Item, client string, path func(Item) string, failed error) error {
	var errs []error
	var absent []Item
	for _, i := range items {
		switch _, err := os.Stat(path(i)); {
		case errors.Is(err, os.ErrNotExist):
			absent = append(absent, i)
		case err != nil:
			errs = append(errs, fmt.Errorf("%s: %w", i, err))
		default:
			errs = append(errs, s.admit(i, path(i), client))
		}
	}
	if fetch, ok := errors.AsType[*FetchError](failed); ok {
		fetch.Items = names(absent)
		if len(absent) == 0 {
			failed = nil
		}
	}
	if failed == nil && len(absent) > 0 {
		failed = &FetchError{Tool: client, Items: names(absent), Err: errors.New("the command succeeded, but the files are missing")}
	}
	return errors.Join(append(errs, failed)...)
}

// tail is a writer that keeps the last outputTail bytes written to it.
type tail struct{ b []byte }

func (t *tail) Write(p []byte) (int, error) {
	t.b = append(t.b, p...)
	if over := len(t.b) - outputTail; over > 0 {
		t.b = append(t.b[:0], t.b[over:]...)
	}
	return len(p), nil
}

// String returns the output without the color codes that Maven emits on exit regardless of its options.
func (t *tail) String() string {
	return strings.TrimSpace(colour.ReplaceAllString(string(t.b), ""))
}

var colour = regexp.MustCompile("\x1b\\[[0-9;]*m")
