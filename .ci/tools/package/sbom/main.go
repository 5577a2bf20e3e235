// Command sbom prints a CycloneDX SBOM of a staged installation. It lists each program with its checksum, and the Go
// modules that the linker recorded in it. The output has no timestamp or serial number, so it is reproducible.
//
// Usage: sbom VERSION DIR
package main

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: sbom VERSION DIR")
		os.Exit(2)
	}
	bom, err := describe(os.Args[1], os.DirFS(os.Args[2]))
	if err == nil {
		err = cdx.NewBOMEncoder(os.Stdout, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_6)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "sbom:", err)
		os.Exit(1)
	}
}

func describe(version string, installation fs.FS) (*cdx.BOM, error) {
	components := map[string]cdx.Component{}
	uses := map[string][]string{}
	err := fs.WalkDir(installation, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || strings.HasPrefix(path, "share/") {
			return err
		}
		content, err := fs.ReadFile(installation, path)
		if err != nil {
			return err
		}
		components[path] = cdx.Component{
			BOMRef: path, Type: cdx.ComponentTypeApplication, Name: path, Version: version,
			Hashes: &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: fmt.Sprintf("%x", sha256.Sum256(content))}},
		}
		uses["weir"] = append(uses["weir"], path)
		if strings.HasSuffix(path, ".jar") { // the Spark job contains only weir's classes
			return nil
		}
		info, err := buildinfo.Read(bytes.NewReader(content))
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		for _, library := range libraries(info) {
			components[library.BOMRef] = library
			uses[path] = append(uses[path], library.BOMRef)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if len(components) == 0 {
		return nil, errors.New("the directory contains no programs")
	}
	bom := cdx.NewBOM()
	bom.Metadata = &cdx.Metadata{Component: &cdx.Component{
		BOMRef: "weir", Type: cdx.ComponentTypeApplication, Name: "weir", Version: version,
		Licenses: &cdx.Licenses{{License: &cdx.License{ID: "Apache-2.0"}}},
	}}
	bom.Components, bom.Dependencies = new([]cdx.Component), new([]cdx.Dependency)
	for _, ref := range slices.Sorted(maps.Keys(components)) {
		*bom.Components = append(*bom.Components, components[ref])
	}
	for _, ref := range slices.Sorted(maps.Keys(uses)) {
		*bom.Dependencies = append(*bom.Dependencies, cdx.Dependency{Ref: ref, Dependencies: new(uses[ref])})
	}
	return bom, nil
}

// libraries returns the standard library and the third-party modules of a program.
func libraries(info *buildinfo.BuildInfo) []cdx.Component {
	toolchain, _, _ := strings.Cut(strings.TrimPrefix(info.GoVersion, "go"), " ")
	all := []cdx.Component{library("stdlib", toolchain)}
	for _, module := range info.Deps {
		if module.Replace != nil {
			module = module.Replace
		}
		if !strings.HasPrefix(module.Path, ".") { // otherwise, a directory of this repository replaces the module
			all = append(all, library(module.Path, module.Version))
		}
	}
	return all
}

func library(path, version string) cdx.Component {
	url := "pkg:golang/" + path + "@" + strings.ReplaceAll(version, "+", "%2B")
	return cdx.Component{BOMRef: url, Type: cdx.ComponentTypeLibrary, Name: path, Version: version, PackageURL: url}
}
