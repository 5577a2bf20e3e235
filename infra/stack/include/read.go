package include

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"weir/infra/stack/stackfile"
	"weir/infra/stack/unknown"
	"weir/provision/problem"
)

const (
	// MaxFiles limits the number of included files.
	MaxFiles = 200
	// MaxBytes limits the total size of the included files.
	MaxBytes = 4 << 20
)

// Reader returns the content of a file. The name is a clean path inside the project directory, with forward slashes.
// The error for a missing file wraps [fs.ErrNotExist].
type Reader = func(name string) ([]byte, error)

// Dir returns a Reader for the files under root. It rejects symbolic links, because the owner of an included file
// could otherwise have any file on this host quoted in an error. It truncates a file just above [MaxBytes].
func Dir(root string) Reader {
	return func(name string) ([]byte, error) {
		file := root
		var info fs.FileInfo
		for part := range strings.SplitSeq(name, "/") {
			file = filepath.Join(file, part)
			var err error
			if info, err = os.Lstat(file); err != nil {
				return nil, err
			}
			if info.Mode()&fs.ModeSymlink != 0 {
				return nil, fmt.Errorf("%s is a symbolic link", part)
			}
		}
		if !info.Mode().IsRegular() { // opening a FIFO would block
			return nil, errors.New("it is not a regular file")
		}
		f, err := os.Open(file)
		if err != nil {
			return nil, err
		}
		defer f.Close()
		return io.ReadAll(io.LimitReader(f, MaxBytes+1))
	}
}

var pulumiFile = regexp.MustCompile(`(?i)^Pulumi(\..+)?\.ya?ml$`)

// CleanName returns the shortest form of an entry under include, or an error if it cannot name an included file.
func CleanName(entry string) (string, error) {
	name := path.Clean(entry)
	switch {
	case unknown.In(entry):
		return "", errors.New("must be known during the preview")
	case name == "." || strings.ContainsFunc(entry, unicode.IsControl):
		return "", fmt.Errorf("%q is not the name of a file", entry)
	case strings.ContainsAny(entry, "*?["):
		return "", fmt.Errorf("%s is a pattern; list each file by name, so that a missing file cannot remove its topics and users", entry)
	case strings.Contains(entry, `\`):
		return "", fmt.Errorf("%s contains a backslash; separate directories with /", entry)
	case !fs.ValidPath(name) || strings.HasPrefix(name, "~"):
		return "", fmt.Errorf("%s is not a relative path inside the project directory", entry)
	case pulumiFile.MatchString(name):
		return "", fmt.Errorf("%s is a stack file or project file, which cannot be included", entry)
	}
	return name, nil
}

// readError describes why a listed file cannot be read.
func readError(name string, err error) string {
	if errors.Is(err, fs.ErrNotExist) {
		return name + " does not exist; restore the file, or correct its name"
	}
	if onPath, ok := errors.AsType[*fs.PathError](err); ok {
		err = onPath.Err
	}
	return fmt.Sprintf("cannot read %s: %v", name, err)
}

// document returns the only YAML document in a file, or nil if the file is empty.
func document(text []byte) (root *yaml.Node, problems problem.List) {
	if problems = stackfile.Conflicts(text); len(problems) > 0 {
		return nil, problems
	}
	for d := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var doc yaml.Node
		switch err := d.Decode(&doc); {
		case errors.Is(err, io.EOF):
			return root, nil
		case err != nil:
			problems.Add("", "%s", stackfile.ExplainSyntaxError(text, err.Error()))
			return nil, append(problems, stackfile.CharacterProblems(text, true)...)
		case isNull(doc.Content[0]):
		case root != nil:
			return nil, problem.List{{Line: doc.Line, Message: "a second YAML document starts here; remove the --- line and merge the sections"}}
		default:
			root = doc.Content[0]
		}
	}
}
