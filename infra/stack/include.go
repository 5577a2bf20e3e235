package stack

import (
	"weir/infra/internal/config"
	"weir/infra/internal/include"
	"weir/infra/internal/stackfile"
)

// IncludedFile is a file that the stack file lists under include.
type IncludedFile = config.IncludedFile

// FilesIn returns the default of [Source.ReadIncluded] for the project in root. It rejects symbolic links.
func FilesIn(root string) func(name string) ([]byte, error) { return include.Dir(root) }

// Flatten returns a Pulumi.<stack>.yaml that declares the same cluster without the key include, and the files that it
// merged. read is as in [Source.ReadIncluded]. The result has no comments, and its entries are not validated. A file
// that includes nothing or cannot be parsed is returned unchanged.
func Flatten(file []byte, read func(name string) ([]byte, error)) ([]byte, []IncludedFile, error) {
	return include.Flatten(file, read)
}

// IncludedName returns the shortest form of a path in the project, or an error if a stack file cannot include it.
func IncludedName(path string) (string, error) { return include.CleanName(path) }

// WithInclude returns a copy of a Pulumi.<stack>.yaml with a name added under include. The rest of the file, including
// comments, is preserved.
func WithInclude(file []byte, name string) ([]byte, error) { return stackfile.WithInclude(file, name) }
