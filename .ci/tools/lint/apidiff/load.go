package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// load returns the public packages of the module in dir, keyed by import path. It reads the compiler's export
// data, so everything that is already in the build cache is free.
func load(dir string, public []string) (map[string]*types.Package, error) {
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}, public...)
	if err != nil {
		return nil, err
	}
	byPath := map[string]*types.Package{}
	for _, p := range loaded {
		if len(p.Errors) > 0 {
			return nil, p.Errors[0]
		}
		if p.IllTyped {
			return nil, fmt.Errorf("a dependency of %s does not compile", p.PkgPath)
		}
		resolveAliases(p.Types, func(path string) bool {
			return strings.HasPrefix(path, p.Module.Path+"/") && !slices.Contains(public, path)
		})
		byPath[p.PkgPath] = p.Types
	}
	for _, path := range public {
		if byPath[path] == nil {
			return nil, fmt.Errorf("%s is not the import path of a package", path)
		}
	}
	return byPath, nil
}

// resolveAliases makes facade the declaring package of each non-public type for which it exports an alias.
//
// apidiff compares the fields and methods of a type only if the compared package declares it, and identifies all
// other types by their qualified names. It would therefore reject moving a type behind an alias, although that is
// source compatible, and would then miss every later change to that type.
func resolveAliases(facade *types.Package, nonPublic func(path string) bool) {
	for _, name := range facade.Scope().Names() {
		alias, ok := facade.Scope().Lookup(name).(*types.TypeName)
		if !ok || !alias.Exported() || !alias.IsAlias() {
			continue
		}
		target, ok := types.Unalias(alias.Type()).(*types.Named)
		if ok && target.Obj().Pkg() != nil && nonPublic(target.Obj().Pkg().Path()) {
			*target.Obj() = *types.NewTypeName(alias.Pos(), facade, name, target.Origin())
		}
	}
}
