package main

import (
	"fmt"
	"go/types"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
)

// An api holds the packages of one version of the module.
type api struct {
	// packages is keyed by import path.
	packages map[string]*types.Package
	// nonPublic reports whether a package belongs to the module but is not public.
	nonPublic func(path string) bool
}

// lookup returns the named type that n declares or is an alias for, or nil.
func (a api) lookup(n typeName) *types.Named {
	if a.packages[n.path] == nil {
		return nil
	}
	declared, ok := a.packages[n.path].Scope().Lookup(n.name).(*types.TypeName)
	if !ok {
		return nil
	}
	named, _ := types.Unalias(declared.Type()).(*types.Named)
	return named
}

// load returns the public packages of the module in dir, and the other named packages that exist. It reads the
// compiler's export data, so everything that is already in the build cache is free.
func load(dir string, public, others []string) (api, error) {
	loaded, err := packages.Load(&packages.Config{Dir: dir, Mode: packages.NeedName | packages.NeedTypes | packages.NeedModule}, slices.Concat(public, others)...)
	if err != nil {
		return api{}, err
	}
	a := api{packages: map[string]*types.Package{}}
	for _, p := range loaded {
		switch {
		case p.Name == "" && slices.Contains(others, p.PkgPath):
			continue
		case len(p.Errors) > 0:
			return api{}, p.Errors[0]
		case p.IllTyped:
			return api{}, fmt.Errorf("a dependency of %s does not compile", p.PkgPath)
		}
		a.packages[p.PkgPath] = p.Types
		a.nonPublic = func(path string) bool {
			return strings.HasPrefix(path, p.Module.Path+"/") && !slices.Contains(public, path)
		}
	}
	for _, path := range public {
		if a.packages[path] == nil {
			return api{}, fmt.Errorf("%s is not the import path of a package", path)
		}
		resolveAliases(a.packages[path], a.nonPublic)
	}
	return a, nil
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
