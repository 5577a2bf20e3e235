package main

import (
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"slices"
)

// violation is a broken rule. It is reported at the first of its lines if any of them has changed.
type violation struct {
	lines   []int
	message string
}

// violations returns all violations in a file, ordered by line. A generated file has none.
func violations(path string, source []byte) ([]violation, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	if ast.IsGenerated(file) {
		return nil, nil
	}
	tokens := positions.File(file.Pos())
	found := longLines(tokens, file, source)
	report := func(message string, at ...token.Pos) {
		v := violation{message: message}
		for _, pos := range at {
			v.lines = append(v.lines, tokens.PositionFor(pos, false).Line)
		}
		found = append(found, v)
	}
	for node := range ast.Preorder(file) {
		checkNode(node, report)
	}
	slices.SortStableFunc(found, func(a, b violation) int { return cmp.Compare(a.lines[0], b.lines[0]) })
	return found, nil
}

const (
	hiddenStatement = "the head may only declare or assign what the condition tests; move the statement to its own line"
	mixedOperators  = "&& and || are mixed; add parentheses, or name the conditions"
	assigningRange  = "the range clause assigns to an existing variable; declare a loop variable, and assign it in the body"
	booleanMap      = "a map[bool] literal selects a value; use an if statement"
)

func checkNode(node ast.Node, report func(message string, at ...token.Pos)) {
	switch n := node.(type) {
	case *ast.IfStmt:
		if !onlyAssignsTested(n.Init, n.Cond) {
			report(hiddenStatement, n.Init.Pos(), n.Cond.Pos())
		}
	case *ast.SwitchStmt:
		if !onlyAssignsTested(n.Init, switchConditions(n)...) {
			report(hiddenStatement, n.Init.Pos())
		}
	case *ast.TypeSwitchStmt:
		if !onlyAssignsTested(n.Init, n.Assign) {
			report(hiddenStatement, n.Init.Pos())
		}
	case *ast.BinaryExpr:
		for _, operand := range []ast.Expr{n.X, n.Y} {
			inner, ok := operand.(*ast.BinaryExpr)
			if ok && n.Op == token.LOR && inner.Op == token.LAND {
				report(mixedOperators, inner.OpPos, n.OpPos)
				break
			}
		}
	case *ast.RangeStmt:
		if n.Tok == token.ASSIGN {
			report(assigningRange, n.TokPos)
		}
	case *ast.IndexExpr:
		if isBooleanMapLiteral(n.X) {
			report(booleanMap, n.Pos(), n.Lbrack)
		}
	}
}

// onlyAssignsTested reports whether init is absent or assigns only what the conditions test. If one expression has
// several results, as in `if v, ok := m[k]; ok`, testing one of them is enough.
func onlyAssignsTested(init ast.Stmt, conditions ...ast.Node) bool {
	tested := func(target ast.Expr) bool { return occursIn(target, conditions) }
	switch s := init.(type) {
	case nil:
		return true
	case *ast.IncDecStmt:
		return tested(s.X)
	case *ast.AssignStmt:
		if len(s.Rhs) == 1 {
			return slices.ContainsFunc(s.Lhs, tested)
		}
		return !slices.ContainsFunc(s.Lhs, func(target ast.Expr) bool { return !tested(target) })
	}
	return false
}

// occursIn reports whether one of the nodes contains the expression. The field name in x.name is not the variable name.
func occursIn(target ast.Expr, nodes []ast.Node) bool {
	text := types.ExprString(target)
	fields := map[ast.Expr]bool{}
	for _, root := range nodes {
		for node := range ast.Preorder(root) {
			if selector, ok := node.(*ast.SelectorExpr); ok {
				fields[selector.Sel] = true
			}
			if e, ok := node.(ast.Expr); ok && !fields[e] && types.ExprString(e) == text {
				return true
			}
		}
	}
	return false
}

func switchConditions(s *ast.SwitchStmt) []ast.Node {
	var conditions []ast.Node
	if s.Tag != nil {
		conditions = append(conditions, s.Tag)
	}
	for _, clause := range s.Body.List {
		for _, e := range clause.(*ast.CaseClause).List {
			conditions = append(conditions, e)
		}
	}
	return conditions
}

func isBooleanMapLiteral(e ast.Expr) bool {
	literal, ok := ast.Unparen(e).(*ast.CompositeLit)
	if !ok {
		return false
	}
	mapType, ok := literal.Type.(*ast.MapType)
	return ok && types.ExprString(mapType.Key) == "bool"
}
