package main

import (
	"fmt"
	"go/types"
	"maps"
	"slices"
)

// exposedPrefix makes the names in the package of exposed types count as exported.
const exposedPrefix = "Exposed "

// A typeName identifies a type by its package's import path and its name.
type typeName struct{ path, name string }

func (n typeName) String() string { return n.path + "." + n.name }

func nameOf(t *types.Named) typeName { return typeName{t.Obj().Pkg().Path(), t.Obj().Name()} }

// exposedTypes returns the types of non-public packages that a program can reach from the released public packages,
// through signatures and exported fields and methods. It maps each to the type that the same route leads to in current,
// or to nil.
func exposedTypes(released, current api, public []string) map[typeName]*types.Named {
	w := walker{
		seen:   map[*types.Named]*types.Named{},
		follow: func(path string) bool { return slices.Contains(public, path) || released.nonPublic(path) },
	}
	for _, path := range public {
		w.pairs(members(released.packages[path]), members(current.packages[path]))
	}
	exposed := map[typeName]*types.Named{}
	for named, counterpart := range w.seen {
		if o := named.Obj(); o.Exported() && released.nonPublic(o.Pkg().Path()) {
			exposed[nameOf(named)] = counterpart
		}
	}
	return exposed
}

func packagesOf(exposed map[typeName]*types.Named) []string {
	var paths []string
	for n := range exposed {
		paths = append(paths, n.path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// gatherExposed moves the exposed types of each version into one new package, so that apidiff compares their fields and
// methods but nothing else in their packages.
//
// A type is looked up by its released path and name, which may have become an alias. If its whole package has moved and is
// not pinned, programs cannot have named the type, so it is found by the route that reaches it. Programs can also name a
// type by an alias in a pinned package, so those aliases are compared too.
func gatherExposed(released, current api, public, pinned []string) (before, after *types.Package) {
	exposed := exposedTypes(released, current, public)
	before, after = types.NewPackage("exposed", "exposed"), types.NewPackage("exposed", "exposed")
	for _, path := range pinned {
		for name := range members(released.packages[path]) {
			n := typeName{path, name}
			if t := released.lookup(n); t != nil && t.Obj().Pkg() != nil && nameOf(t) != n {
				if _, ok := exposed[nameOf(t)]; ok {
					addAlias(before, n, t)
					addAlias(after, n, current.lookup(n))
				}
			}
		}
	}
	for n, reached := range exposed {
		now := current.lookup(n)
		moved := current.packages[n.path] == nil && !slices.Contains(pinned, n.path)
		if moved && reached != nil && reached.Obj().Name() == n.name && current.nonPublic(nameOf(reached).path) {
			now = reached
		}
		exposed[n] = now
	}
	for n, now := range exposed { // in a second pass, because adding a type renames it
		addType(before, n, released.lookup(n))
		addType(after, n, now)
	}
	return before, after
}

// addType makes p the declaring package of t. If t is nil, apidiff reports the name as removed.
func addType(p *types.Package, n typeName, t *types.Named) {
	if t != nil {
		*t.Obj() = *types.NewTypeName(t.Obj().Pos(), p, exposedPrefix+n.String(), t.Origin())
		p.Scope().Insert(t.Obj())
	}
}

// addAlias represents an alias as a variable, whose type apidiff requires to stay the same.
func addAlias(p *types.Package, n typeName, t *types.Named) {
	if t != nil {
		p.Scope().Insert(types.NewVar(t.Obj().Pos(), p, exposedPrefix+n.String(), t))
	}
}

// A walker visits the named types that a released type refers to, together with their current counterparts.
type walker struct {
	seen   map[*types.Named]*types.Named
	follow func(path string) bool
}

func (w walker) pairs(released, current parts) {
	for _, key := range slices.Sorted(maps.Keys(released)) {
		w.walk(types.Unalias(released[key]), types.Unalias(current[key]))
	}
}

// walk visits released. If it has no counterpart, current is nil.
func (w walker) walk(released, current types.Type) {
	if named, ok := released.(*types.Named); ok && named == named.Origin() {
		counterpart, _ := current.(*types.Named)
		known, seen := w.seen[named]
		if p := named.Obj().Pkg(); p == nil || !w.follow(p.Path()) || seen && (known != nil || counterpart == nil) {
			return
		}
		w.seen[named] = counterpart
	}
	w.pairs(partsOf(released), partsOf(current))
}

// parts holds the types that a package or a type gives access to, keyed by their name or position.
type parts map[string]types.Type

func (p parts) add(o types.Object) {
	if field, ok := o.(*types.Var); o.Exported() || ok && field.Embedded() {
		p[o.Name()] = o.Type()
	}
}

func members(pkg *types.Package) parts {
	p := parts{}
	if pkg != nil {
		for _, name := range pkg.Scope().Names() {
			p.add(pkg.Scope().Lookup(name))
		}
	}
	return p
}

func partsOf(t types.Type) parts {
	p := parts{}
	switch t := t.(type) {
	case *types.Named:
		if t != t.Origin() {
			p["(origin)"] = t.Origin()
			for i := range t.TypeArgs().Len() {
				p[fmt.Sprint(i)] = t.TypeArgs().At(i)
			}
			break
		}
		p["(underlying)"] = t.Underlying()
		for method := range t.Methods() {
			p.add(method)
		}
	case *types.Map:
		p["(key)"], p["(element)"] = t.Key(), t.Elem()
	case interface{ Elem() types.Type }: // a pointer, slice, array or channel
		p["(element)"] = t.Elem()
	case *types.Struct:
		for field := range t.Fields() {
			p.add(field)
		}
	case *types.Interface:
		for method := range t.Methods() {
			p.add(method)
		}
	case *types.Signature:
		p["(parameters)"], p["(results)"] = t.Params(), t.Results()
	case *types.Tuple:
		for i := range t.Len() {
			p[fmt.Sprint(i)] = t.At(i).Type()
		}
	}
	return p
}
