//go:build soak

package simulator

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const moduleRoot = "../../.."

// mutatedFiles matches the gates, the loss checks, the procedures and the fleet.
var mutatedFiles = []string{
	"provision/kafka/procedure/restartgate/*.go", "provision/kafka/cluster/view.go", "provision/kafka/cluster/quorum.go", "provision/kafka/procedure/internal/loss/*.go",
	"provision/kafka/procedure/recovery/*.go", "provision/kafka/procedure/migration/*.go", "provision/kafka/procedure/internal/roles/*.go", "provision/kafka/procedure/quorum/*.go",
	"provision/zookeeper/ensemble.go", "provision/zookeeper/steps.go", "provision/zookeeper/leave.go", "provision/fleet/*.go",
}

// condition is the condition of an if statement or of a case that refuses or waits.
type condition struct {
	// name does not change when lines move. start and end are offsets in the file.
	name, file string
	position   token.Position
	start, end int
}

func (c condition) id() string { return c.position.String() }

// rank orders a sample, which therefore keeps its members when other conditions change.
func (c condition) rank(seed uint64) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, seed, c.name)))
}

var (
	// checkCall matches the call of a function that evaluates the cluster.
	checkCall = regexp.MustCompile(`\b([cC]heck|[mM]ay|[cC]an|refuse)([A-Z]\w*)?\(`)
	// newRefusal matches a statement that creates an error or a finding.
	newRefusal = regexp.MustCompile(`\b(wait|stranded|NotVoter)\(|Kind: Refuse|\.Await = append|errors\.New\(|fmt\.Errorf\(|hint\.Wrap\(|backoff\.Permanent\(|Error\{|Reason\{|\berr[A-Z]\w*|\.Add\(.*"`)
	// failedCall matches a condition that only passes on an error.
	failedCall = regexp.MustCompile(`\b\w*([eE]rr|failed)(\(\))? != nil`)
)

// notRefusals matches the names of the conditions that look like refusals, but say nothing about the cluster.
var notRefusals = regexp.MustCompile(strings.Join([]string{
	// Validation of a caller's arguments.
	`restartgate (evaluateStop|CheckRejoined): !ok$`, `restartgate OrderBy: `, `zookeeper Order: `, `fleet nextSteps: `,
	// Syntax errors in the output of Kafka's tools.
	`recovery decode: m == nil`, `recovery replay: `,
	// A missing callback, and the suggestion for a misspelled topic.
	`: r\.Warn != nil$`, `cluster NoTopic: `,
}, "|"))

// conditions returns all conditions in mutatedFiles.
func conditions(t *testing.T) (all []condition) {
	for _, pattern := range mutatedFiles {
		files, _ := filepath.Glob(filepath.Join(moduleRoot, pattern))
		if len(files) == 0 {
			t.Fatalf("no file matches %s", pattern)
		}
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				all = append(all, conditionsIn(t, strings.TrimPrefix(file, moduleRoot+"/"))...)
			}
		}
	}
	return slices.DeleteFunc(all, func(c condition) bool { return notRefusals.MatchString(c.name) })
}

func conditionsIn(t *testing.T, file string) (all []condition) {
	source, positions := readSource(t, file), token.NewFileSet()
	parsed, err := parser.ParseFile(positions, file, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	offset := func(p token.Pos) int { return positions.Position(p).Offset }
	text := func(n ast.Node) string { return source[offset(n.Pos()):offset(n.End())] }
	function := ""
	consider := func(init ast.Stmt, cond ast.Expr, body []ast.Stmt) {
		refuses := slices.ContainsFunc(body, func(s ast.Stmt) bool {
			switch s.(type) {
			case *ast.ReturnStmt, *ast.AssignStmt, *ast.ExprStmt:
				return newRefusal.MatchString(text(s)) || checkCall.MatchString(text(s))
			}
			return false
		})
		if failedCall.MatchString(text(cond)) {
			refuses = init != nil && checkCall.MatchString(text(init))
		}
		if !refuses {
			return
		}
		name := text(cond)
		if init != nil {
			name = text(init) + "; " + name
		}
		all = append(all, condition{fmt.Sprintf("%s %s: %s", path.Dir(file), function, name), file, positions.Position(cond.Pos()), offset(cond.Pos()), offset(cond.End())})
	}
	ast.Inspect(parsed, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			function = n.Name.Name
		case *ast.IfStmt:
			consider(n.Init, n.Cond, n.Body.List)
		case *ast.SwitchStmt:
			for _, s := range n.Body.List {
				if c := s.(*ast.CaseClause); n.Tag == nil {
					for _, cond := range c.List {
						consider(nil, cond, c.Body)
					}
				}
			}
		}
		return true
	})
	return all
}

func readSource(t *testing.T, file string) string {
	source, err := os.ReadFile(filepath.Join(moduleRoot, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(source)
}

const (
	// mutantVariable names the condition that is always false. If it is empty, each true condition prints firedPrefix and its ID.
	mutantVariable = "WEIR_MUTANT"
	firedPrefix    = "fired: "

	mutantPackage = `package mutant

import "os"

var selected = os.Getenv("` + mutantVariable + `")

func Holds(id string, holds bool) bool {
	if holds && selected == "" {
		os.Stdout.WriteString("` + firedPrefix + `" + id + "\n")
	}
	return holds && id != selected
}
`
)

// overlay returns the path of a file for the go command's flag -overlay, which passes the conditions through mutant.Holds.
func overlay(t *testing.T, chosen []condition) string {
	sources := map[string]string{"provision/mutant/mutant.go": mutantPackage}
	for _, c := range slices.SortedFunc(slices.Values(chosen), func(a, b condition) int { return b.start - a.start }) {
		source := cmp.Or(sources[c.file], readSource(t, c.file))
		sources[c.file] = fmt.Sprintf("%smutant.Holds(%q, %s)%s", source[:c.start], c.id(), source[c.start:c.end], source[c.end:])
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name, content string) string {
		name = filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for file, source := range sources {
		if source != mutantPackage {
			source = strings.Replace(source, "\nimport ", "\nimport \"weir/provision/mutant\"; import ", 1)
		}
		original, _ := filepath.Abs(filepath.Join(moduleRoot, file))
		replace[original] = write(file, source)
	}
	text, _ := json.Marshal(map[string]any{"Replace": replace})
	return write("overlay.json", string(text))
}
