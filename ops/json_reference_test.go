package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"weir/jobs/backup/restore"
	"weir/jobs/behavior"
	"weir/jobs/popularity/snapshot"
	"weir/jobs/popularity/web"
	"weir/jobs/producer"
	"weir/ops/internal/access/acl"
	"weir/ops/internal/access/issued"
	"weir/ops/internal/app"
	"weir/ops/internal/components/backup"
	"weir/ops/internal/components/backup/audit"
	"weir/ops/internal/components/backup/drill"
	"weir/ops/internal/components/connect"
	"weir/ops/internal/inspect/bench"
	"weir/ops/internal/inspect/describe"
	"weir/ops/internal/inspect/doctor"
	"weir/ops/internal/inspect/runs"
	"weir/ops/internal/inspect/status"
	"weir/ops/internal/inspect/verify/report"
	"weir/ops/internal/machines/exec"
	"weir/ops/internal/machines/logs"
	"weir/ops/internal/machines/maintenance"
	"weir/ops/internal/machines/rollcmd"
	"weir/ops/internal/root"
	"weir/ops/internal/stacks/validate"
	"weir/ops/internal/tests/temporary"
	"weir/ops/internal/topics/config"
	"weir/ops/internal/topics/group"
	"weir/ops/internal/topics/topic"
	"weir/ops/internal/ui"
	"weir/ops/internal/up/drift"
	"weir/ops/internal/up/plan"
	"weir/provision/connect/mirror"
	"weir/provision/inventory"
	"weir/provision/kafka/data/transaction"
	"weir/provision/kafka/procedure/reassign"
	"weir/provision/preflight"
	"weir/testenv/golden"
)

// The JSON reference is generated from the comments on the types, so that it stays up to date.
func TestJSONReferenceIsUpToDate(t *testing.T) {
	w := documentWriter{t: t, comments: map[string]map[string]string{}, seen: map[reflect.Type]bool{}}
	fmt.Fprint(&w.page, "<!-- Generated from the Go types. To regenerate it, run: go test ./ops -run Reference -update -->\n\n"+
		"# JSON documents\n\nThis page describes the output of `-o json` and `ops stack inventory`, and the records and files that the demo jobs write.\n"+
		"Later releases may add fields, but never remove or rename them. Empty fields may be omitted.\n")
	for _, d := range []struct {
		command string
		shape   any
	}{
		{"ops validate -o json", validate.Document{}},
		{"ops preview -o json", plan.Document{}}, {"ops stack inventory", inventory.Cluster{}}, {"ops runs -o json (array)", runs.Detail{}.Run}, {"ops runs show RUN -o json", runs.Detail{}},
		{"ops status -o json", status.Status{}}, {"ops verify -o json", report.Report{}},
		{"ops roll --dry-run -o json", rollcmd.Plan{}}, {"ops exec -o json (array)", exec.Outcome{}}, {"ops logs -o json (one object per line)", logs.Entry{}},
		{"ops job logs NAME -o json (one object per line)", logs.Entry{}},
		{"ops maintenance enable MACHINE -o json", maintenance.Document{}}, {"ops maintenance disable MACHINE -o json", maintenance.Document{}},
		{"ops doctor -o json", doctor.Report{}}, {"ops bench -o json", bench.Result{}},
		{"ops preflight -o json", preflight.Report{}}, {"ops drift -o json", drift.Report{}},
		{"ops topic list -o json", topic.List{}}, {"ops topic describe TOPIC -o json", topic.Description{}}, {"ops topic reassign -o json", reassign.Document{}}, {"ops topic reassign --remove-throttles -o json (array)", reassign.Throttle{}},
		{"ops balance -o json", reassign.Document{}}, {"ops drain BROKER -o json", reassign.Document{}}, {"ops disk balance -o json", reassign.DiskDocument{}},
		{"ops connector list -o json", connect.Status{}}, {"ops connector describe CONNECTOR -o json", connect.Description{}},
		{"ops mirror status -o json (array)", mirror.Status{}}, {"ops mirror verify -o json (array)", mirror.Verification{}},
		{"ops backup list -o json", backup.Listing{}}, {"ops backup verify -o json", audit.Result{}}, {"ops backup restore -o json (array)", restore.Topic{}},
		{"ops backup drill -o json", drill.Result{}},
		{"ops topic delete-records TOPIC -o json", topic.Deletion{}}, {"ops transaction list -o json (array)", transaction.Transaction{}},
		{"ops transaction describe ID -o json", transaction.Transaction{}}, {"ops transaction abort ID -o json", transaction.Transaction{}},
		{"ops group list -o json", group.List{}}, {"ops group describe GROUP -o json", group.Description{}},
		{"ops group lag -o json (array)", group.Description{}}, {"ops group reset GROUP -o json (array)", group.Move{}},
		{"ops config get -o json (array)", config.Setting{}},
		{"ops user list -o json (array)", acl.User{}}, {"ops user certificates -o json (array)", issued.Certificate{}}, {"ops acl list -o json (array)", acl.Binding{}},
		{"ops describe broker ID -o json", describe.Broker{}}, {"ops describe controller MACHINE -o json", describe.Controller{}},
		{"ops describe topic TOPIC -o json", describe.Topic{}}, {"ops describe group GROUP -o json", group.Description{}}, {"ops describe job NAME -o json", describe.Job{}},
		{"ops top -o json", web.Top{}}, {"ops test --list -o json (array)", temporary.Reusable{}},
		{"Records in TOPIC.popularity: PARTITION/PAGE", snapshot.Page{}}, {"Records in TOPIC.popularity: PARTITION", snapshot.Marker{}},
		{"Records in TOPIC.popularity: top", snapshot.Top{}}, {"weir-producer --manifest FILE", producer.Manifest{}},
	} {
		fmt.Fprintf(&w.page, "\n## %s\n", d.command)
		w.types = []reflect.Type{reflect.TypeOf(d.shape)}
		if w.seen[w.types[0]] {
			fmt.Fprintf(&w.page, "\nSee %s above.\n", w.kind(w.types[0]))
		}
		for len(w.types) > 0 {
			next := w.types[0]
			w.types = w.types[1:]
			w.write(next)
		}
	}
	golden.File(t, "../docs/reference/json.md", w.page.String())
}

func TestJSONReference_CoversEveryCommand(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/json.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range descendants(root.New(&app.App{Console: &ui.Console{}})) {
		if c.LocalNonPersistentFlags().Lookup("output") != nil && !strings.Contains(string(page), "\n## "+c.CommandPath()+" ") &&
			!strings.Contains(string(page), "\n## "+c.Parent().CommandPath()+" -o json") {
			t.Errorf("%s -o json has no section", c.CommandPath())
		}
	}
}

type documentWriter struct {
	t        *testing.T
	page     bytes.Buffer
	comments map[string]map[string]string // keyed by package, then by "Type" or "Type.Field"
	types    []reflect.Type               // queue of types still to be written
	seen     map[reflect.Type]bool
}

func (w *documentWriter) write(t reflect.Type) {
	if w.seen[t] {
		return
	}
	w.seen[t] = true
	fmt.Fprintf(&w.page, "\n### %s\n\n%s\n\n| Field | Type | Description |\n|---|---|---|\n", title(t), markdownEscaper.Replace(w.comment(t, t.Name())))
	w.fields(t)
}

// title qualifies a type's name with its package, because names are not unique.
func title(t reflect.Type) string { return filepath.Base(t.PkgPath()) + "." + t.Name() }

func (w *documentWriter) fields(t reflect.Type) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			w.fields(f.Type)
		case f.IsExported() && name != "" && name != "-":
			fmt.Fprintf(&w.page, "| `%s` | %s | %s |\n", name, w.kind(f.Type), markdownEscaper.Replace(w.comment(t, t.Name()+"."+f.Name)))
		}
	}
}

func (w *documentWriter) kind(t reflect.Type) string {
	switch {
	case t == reflect.TypeFor[time.Time]():
		return "time"
	case t == reflect.TypeFor[behavior.Uint128]():
		return "number (up to 128 bits)"
	case t.Kind() == reflect.Pointer:
		return w.kind(t.Elem())
	case t.Kind() == reflect.Map:
		return "map of " + w.kind(t.Elem())
	case t.Kind() == reflect.Slice:
		return "array of " + w.kind(t.Elem())
	case t.Kind() == reflect.Struct:
		w.types = append(w.types, t)
		return fmt.Sprintf("[%s](#%s)", title(t), strings.ToLower(strings.ReplaceAll(title(t), ".", "")))
	case t.Kind() == reflect.Bool:
		return "boolean"
	case t.Kind() == reflect.String, t.Implements(reflect.TypeFor[interface{ MarshalText() ([]byte, error) }]()):
		return "string"
	}
	return "number"
}

// comment returns the source comment of a type or field.
func (w *documentWriter) comment(t reflect.Type, name string) string {
	dir := strings.TrimPrefix(t.PkgPath(), "weir/")
	if w.comments[dir] == nil {
		w.comments[dir] = w.parse(filepath.Join("..", dir))
	}
	text, ok := w.comments[dir][name]
	if !ok {
		w.t.Errorf("%s: cannot find the declaration of %s", dir, name)
	}
	return text
}

func (w *documentWriter) parse(dir string) map[string]string {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		w.t.Fatal(err)
	}
	found := map[string]string{}
	for _, file := range files {
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			w.t.Fatal(err)
		}
		ast.Inspect(tree, func(n ast.Node) bool {
			if d, ok := n.(*ast.GenDecl); ok && d.Tok == token.TYPE {
				collectComments(found, d)
			}
			return true
		})
	}
	return found
}

// collectComments adds the comments of the declared types and their fields to found. Fields that are declared
// together share a comment.
func collectComments(found map[string]string, d *ast.GenDecl) {
	for _, s := range d.Specs {
		spec := s.(*ast.TypeSpec)
		found[spec.Name.Name] = oneLine(d.Doc, spec.Doc)
		body, ok := spec.Type.(*ast.StructType)
		if !ok {
			continue
		}
		above := ""
		for _, f := range body.Fields.List {
			if text := oneLine(f.Doc, f.Comment); text != "" {
				above = text
			} else if f.Doc == nil && f.Comment == nil {
				above = ""
			}
			for _, n := range f.Names {
				found[spec.Name.Name+"."+n.Name] = above
			}
		}
	}
}

func oneLine(groups ...*ast.CommentGroup) string {
	var parts []string
	for _, g := range groups {
		if g != nil {
			parts = append(parts, strings.Fields(g.Text())...)
		}
	}
	return strings.Join(parts, " ")
}
