package release

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// LockMaven resolves the runtime dependencies of roots (group:artifact:version) with Maven, fetches every JAR
// into the store and locks it at dir/artifact-version.jar. The files are trusted on first use, with only
// Maven's own checksums enforced, so review the resulting lock.
func (s *Store) LockMaven(ctx context.Context, name, version, dir string, roots ...string) (l Lock, err error) {
	c := Coordinates{Name: name, Version: version, Dir: dir, Roots: roots}
	err = s.exclusive(ctx, func(ctx context.Context, tmp string) (err error) {
		l, err = s.resolveMaven(ctx, tmp, c)
		return err
	})
	if err != nil {
		return Lock{}, fmt.Errorf("lock %s: %w", c, err)
	}
	return l, nil
}

// resolveMaven implements LockMaven. The caller must hold the store's file lock.
func (s *Store) resolveMaven(ctx context.Context, tmp string, c Coordinates) (Lock, error) {
	project, err := dependencyPOM(c)
	if err != nil {
		return Lock{}, err
	}
	if err := writePOM(filepath.Join(tmp, "pom.xml"), project); err != nil {
		return Lock{}, err
	}
	s.report("resolving", c.String()+" with Maven", 0)
	list, out := filepath.Join(tmp, "list"), filepath.Join(tmp, "out")
	// Without --update-snapshots, Maven would remember for a day that a version was not published yet.
	err = s.mavenTool().run(ctx, tmp, nil, "--batch-mode", "--quiet", "--strict-checksums", "--update-snapshots", "-Dstyle.color=never",
		"dependency:list", "dependency:copy-dependencies", "-DincludeScope=runtime", "-DoutputFile="+list,
		"-DoutputDirectory="+out, "-Dmdep.prependGroupId=true")
	if err != nil {
		return Lock{}, err
	}
	data, err := os.ReadFile(list)
	if err != nil {
		return Lock{}, err
	}
	l := Lock{Name: c.Name, Version: c.version()}
	if l.Items, err = s.lockList(data, out, c.Dir); err != nil {
		return Lock{}, err
	}
	return l, l.Validate()
}

// dependencyPOM returns a POM that depends on the roots of c.
func dependencyPOM(c Coordinates) (pom, error) {
	var excluded *pomExclusions
	for _, pattern := range c.Exclude {
		group, artifact, ok := strings.Cut(pattern, ":")
		if !ok {
			return pom{}, fmt.Errorf("invalid Maven exclusion %q: expected group:artifact", pattern)
		}
		if excluded == nil {
			excluded = &pomExclusions{}
		}
		excluded.Artifacts = append(excluded.Artifacts, pomExclusion{Group: group, Artifact: artifact})
	}
	project := newPOM()
	for _, root := range c.Roots {
		dependency, err := parseCoordinate(root)
		if err != nil {
			return pom{}, err
		}
		dependency.Exclusions = excluded
		project.Dependencies = append(project.Dependencies, dependency)
	}
	return project, nil
}

// lockList creates lock items from the output of dependency:list. Each line has the form
// "group:artifact:jar:version:scope", with an optional classifier before the version.
func (s *Store) lockList(list []byte, from, dir string) ([]Item, error) {
	var items []Item
	lines := bufio.NewScanner(bytes.NewReader(list))
	for lines.Scan() {
		line, _, _ := strings.Cut(strings.TrimSpace(lines.Text()), " ") // newer plugin versions append the module name
		f := strings.Split(line, ":")
		if len(f) < 5 {
			continue // skip headers such as "The following files have been resolved:"
		}
		c := coordinate{Group: f[0], Artifact: f[1], Type: f[2], Version: f[len(f)-2]}
		if len(f) == 6 {
			c.Classifier = f[3]
		}
		item, err := s.lockFile(c, from, dir)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", c, err)
		}
		items = append(items, item)
	}
	if len(items) == 0 {
		return nil, errors.New("no dependencies found in the Maven output")
	}
	slices.SortFunc(items, func(a, b Item) int { return strings.Compare(a.Place, b.Place) })
	return items, lines.Err()
}

func (s *Store) lockFile(c coordinate, from, dir string) (Item, error) {
	name := c.Artifact + "-" + c.Version
	if c.Classifier != "" {
		name += "-" + c.Classifier
	}
	name += "." + c.Type
	path := filepath.Join(from, c.Group+"."+name)
	hash, size, err := hashFile(path)
	if err != nil {
		return Item{}, err
	}
	item := Item{Place: dir + "/" + name, Maven: c.String(), SHA256: hash, Size: size}
	return item, s.admit(item, path, "Maven")
}
