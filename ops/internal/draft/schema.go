package draft

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"

	"weir/infra/stack/schema"
	"weir/ops/internal/app"
	"weir/ops/internal/drive"
)

// SchemaFile is the name of the JSON Schema in the project directory.
const SchemaFile = "weir.schema.json"

// schemaComment makes YAML language servers check a stack file against the schema.
const schemaComment = "# yaml-language-server: $schema=./" + SchemaFile + "\n"

// IncludedSchemaComment is like schemaComment for an included file. It is empty if the project has no schema.
func IncludedSchemaComment(p drive.Project, name string) string {
	if !exists(filepath.Join(p.Root, SchemaFile)) {
		return ""
	}
	return "# yaml-language-server: $schema=" + cmp.Or(strings.Repeat("../", strings.Count(name, "/")), "./") + SchemaFile + "#/definitions/IncludedFile\n"
}

// writeSchema creates or updates the project's copy of the schema.
func writeSchema(a *app.App, p drive.Project) error {
	file := filepath.Join(p.Root, SchemaFile)
	if text, err := os.ReadFile(file); err == nil && string(text) == schema.JSON {
		return nil
	}
	options := []renameio.Option{renameio.IgnoreUmask(), renameio.WithTempDir(p.Root)}
	if err := renameio.WriteFile(file, []byte(schema.JSON), 0o644, options...); err != nil {
		return err
	}
	a.Console.Note("wrote " + app.Relative(file) + ", with which editors complete and check the stack file")
	return nil
}
