package main

import (
	"go/types"
	"slices"
)

// exposedPrefix makes the names in the package of exposed types count as exported.
const exposedPrefix = "Exposed "

// A typeName identifies a type by its package's import path and its name.
type typeName struct{ path, name string }

// exposedTypes returns the types of non-public packages that a program can reach from the public packages, through
// signatures and exported fields and methods.
func exposedTypes(public map[string]*types.Package, nonPublic func(path string) bool) []typeName {
	w := walker{seen: map[*types.Named]bool{}, follow: func(path string) bool { return public[path] != nil || nonPublic(path) }}
	for _, p := range public {
		for _, name := range p.Scope().Names() {
			w.object(p.Scope().Lookup(name))
		}
	}
	var exposed []typeName
	for named := range w.seen {
		if o := named.Obj(); o.Exported() && nonPublic(o.Pkg().Path()) {
			exposed = append(exposed, typeName{o.Pkg().Path(), o.Name()})
		}
	}
	return exposed
}

func packagesOf(names []typeName) []string {
	var paths []string
	for _, n := range names {
		paths = append(paths, n.path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// gather moves the named types into one new package, so that apidiff compares their fields and methods but nothing else
// in their packages. A name may have become an alias.
func gather(loaded map[string]*types.Package, names []typeName) *types.Package {
	gathered := types.NewPackage("exposed", "exposed")
	for _, n := range names {
		if loaded[n.path] == nil {
			continue // apidiff reports the type as removed
		}
		declared, ok := loaded[n.path].Scope().Lookup(n.name).(*types.TypeName)
		if !ok {
			continue
		}
		if target, ok := types.Unalias(declared.Type()).(*types.Named); ok {
			*target.Obj() = *types.NewTypeName(declared.Pos(), gathered, exposedPrefix+n.path+"."+n.name, target.Origin())
			gathered.Scope().Insert(target.Obj())
		}
	}
	return gathered
}

// A walker collects the named types that exported objects refer to.
type walker struct {
	seen   map[*types.Named]bool
	follow func(path string) bool
}

func (w walker) object(o types.Object) {
	if field, ok := o.(*types.Var); o.Exported() || ok && field.Embedded() {
		w.walk(o.Type())
	}
}

func (w walker) walk(t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		w.named(t)
	case *types.Map:
		w.walk(t.Key())
		w.walk(t.Elem())
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		w.walk(t.Elem())
	case *types.Struct:
		for field := range t.Fields() {
			w.object(field)
		}
	case *types.Interface:
		for method := range t.Methods() {
			w.object(method)
		}
	case *types.Signature:
		w.walk(t.Params())
		w.walk(t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			w.walk(v.Type())
		}
	}
}

func (w walker) named(t *types.Named) {
	for argument := range t.TypeArgs().Types() {
		w.walk(argument)
	}
	t = t.Origin()
	if p := t.Obj().Pkg(); w.seen[t] || p == nil || !w.follow(p.Path()) {
		return
	}
	w.seen[t] = true
	w.walk(t.Underlying())
	for method := range t.Methods() {
		w.object(method)
	}
}
