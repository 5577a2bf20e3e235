// Command sdkgen generates a provider's SDK from its schema. It is equivalent to `pulumi package gen-sdk`, but does not need
// the language hosts that ship only with a full Pulumi installation. For Go, it also writes the schema's checksum, so that a
// test can detect when the committed files in infra/weir are stale.
//
//	sdkgen go|nodejs|python DIRECTORY < schema.json
package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	gogen "github.com/pulumi/pulumi/pkg/v3/codegen/go"
	"github.com/pulumi/pulumi/pkg/v3/codegen/nodejs"
	"github.com/pulumi/pulumi/pkg/v3/codegen/python"
	"github.com/pulumi/pulumi/pkg/v3/codegen/schema"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: sdkgen go|nodejs|python DIRECTORY < schema.json")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2]); err != nil {
		fmt.Fprintln(os.Stderr, "sdkgen:", err)
		os.Exit(1)
	}
}

// alone is a stub schema.Loader. It is never called because the schema references no other packages.
type alone struct{ schema.ReferenceLoader }

func generate(language, dir string) error {
	text, err := io.ReadAll(os.Stdin)
	if err != nil {
		return fmt.Errorf("schema: %w", err)
	}
	var spec schema.PackageSpec
	if err := json.Unmarshal(text, &spec); err != nil {
		return fmt.Errorf("schema: %w", err)
	}
	pkg, err := schema.ImportSpec(spec, nil, alone{}, schema.ValidationOptions{})
	if err != nil {
		return fmt.Errorf("schema: %w", err)
	}
	files, err := render(language, pkg, text)
	if err != nil {
		return err
	}
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// render returns the SDK's files by their relative paths.
func render(language string, pkg *schema.Package, source []byte) (map[string][]byte, error) {
	const tool = "sdkgen"
	switch language {
	case "nodejs":
		return nodejs.GeneratePackage(tool, pkg, nil, nil, false, alone{})
	case "python":
		return python.GeneratePackage(tool, pkg, nil, alone{})
	case "go":
		generated, err := gogen.GeneratePackage(tool, pkg, nil)
		files := map[string][]byte{"schema.sha256": fmt.Appendf(nil, "%x  schema.json\n", sha256.Sum256(source))} // sha256sum format
		for name, content := range generated {
			if name, inPackage := strings.CutPrefix(name, pkg.Name+"/"); inPackage && filepath.Dir(name) != "config" { // its getters would need another module
				files[name] = content
			}
		}
		return files, err
	}
	return nil, fmt.Errorf("unknown language %q", language)
}
