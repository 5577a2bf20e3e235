package provider

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"weir/provision/fleet"
	"weir/provision/release"
	"weir/provision/remote"
	"weir/provision/remote/remotetest"

	"github.com/blang/semver"
	p "github.com/pulumi/pulumi-go-provider"
	"github.com/pulumi/pulumi-go-provider/integration"
	pschema "github.com/pulumi/pulumi/pkg/v3/codegen/schema"
	"weir/provision/network/networktest"
)

var rewrite = flag.Bool("update", false, "rewrite the schema")

// schemaFile is the schema that programs are written against. sumFile holds the checksum of the schema that the
// typed SDK was generated from.
const (
	schemaFile = "schema.json"
	sumFile    = "../weir/schema.sha256"
)

// kafkaInputsFile declares the settings that the stack file and the Kafka resource both embed.
const kafkaInputsFile = "../../provision/kafka/options.go"

// serve returns an in-process provider server with no open connections.
func serve(t *testing.T) integration.Server {
	t.Helper()
	return serveTo(t, nil)
}

// serveTo is like serve, but the provider records its activity in runs.
func serveTo(t *testing.T, runs *Runs) integration.Server {
	t.Helper()
	pool := remote.NewPool(remote.WithDialer(remotetest.LoopbackDialer{}))
	t.Cleanup(func() { _ = pool.Close() })
	env := &Env{
		Fleet: &fleet.Fleet{Pool: pool, Holder: "a test"},
		Store: &release.Store{Dir: t.TempDir()}, Runs: runs,
	}
	env.Network = networktest.New(t)
	provider, err := New(env)
	if err != nil {
		t.Fatal(err)
	}
	server, err := integration.NewServer(t.Context(), Name, semver.MustParse(Version), integration.WithProvider(provider))
	if err != nil {
		t.Fatal(err)
	}
	return server
}

// comments maps each type name in the package to its doc comment and its field comments, keyed by Pulumi
// property name. Field lookups include embedded structs.
type comments map[string]*commented

type commented struct {
	text     string
	fields   map[string]string
	embedded []string
}

func readComments(t *testing.T) comments {
	t.Helper()
	all := comments{}
	// The shared file comes first, because the provider has another type named Options.
	for _, pattern := range []string{kafkaInputsFile, "*.go", "internal/lifecycle/*.go"} {
		eachType(t, pattern, func(doc *ast.CommentGroup, declared *ast.TypeSpec) {
			if s, is := declared.Type.(*ast.StructType); is && all[declared.Name.Name] == nil {
				all[declared.Name.Name] = commentsOf(doc, s)
			}
		})
	}
	return all
}

// eachType visits the types that are declared in the files that match pattern, and then in kafkaInputsFile.
func eachType(t *testing.T, pattern string, visit func(doc *ast.CommentGroup, declared *ast.TypeSpec)) {
	t.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range append(files, kafkaInputsFile) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			g, ok := d.(*ast.GenDecl)
			if !ok || g.Tok != token.TYPE {
				continue
			}
			for _, spec := range g.Specs {
				visit(g.Doc, spec.(*ast.TypeSpec))
			}
		}
	}
}

func commentsOf(doc *ast.CommentGroup, s *ast.StructType) *commented {
	line := func(c *ast.CommentGroup) string { return strings.Join(strings.Fields(c.Text()), " ") }
	c := &commented{text: line(doc), fields: map[string]string{}}
	for _, f := range s.Fields.List {
		if f.Tag != nil {
			name, _, _ := strings.Cut(reflect.StructTag(strings.Trim(f.Tag.Value, "`")).Get("pulumi"), ",")
			c.fields[name] = line(f.Doc)
			if strings.Contains(f.Tag.Value, "yaml:") {
				c.fields[name] = keyDescription(strings.TrimPrefix(line(f.Doc), f.Names[0].Name+" "))
			}
		} else if len(f.Names) == 0 {
			name, _, _ := strings.Cut(types.ExprString(f.Type), "[")
			c.embedded = append(c.embedded, name[strings.LastIndex(name, ".")+1:])
		}
	}
	return c
}

func (all comments) of(name, field string) string {
	c := all[name]
	if c == nil {
		return ""
	}
	if text, has := c.fields[field]; has {
		return text
	}
	for _, e := range c.embedded {
		if text := all.of(e, field); text != "" {
			return text
		}
	}
	return ""
}

func TestSchemaIsUpToDate(t *testing.T) {
	provider, err := inferred(&Env{})
	if err != nil {
		t.Fatal(err)
	}
	server, err := integration.NewServer(t.Context(), Name, semver.MustParse(Version), integration.WithProvider(provider))
	if err != nil {
		t.Fatal(err)
	}
	res, err := server.GetSchema(p.GetSchemaRequest{})
	if err != nil {
		t.Fatal(err)
	}
	var pkg pschema.PackageSpec
	if err := json.Unmarshal([]byte(res.Schema), &pkg); err != nil {
		t.Fatal(err)
	}
	all := readComments(t)
	describe := func(name string, fields map[string]pschema.PropertySpec) {
		for field, spec := range fields {
			if spec.Description = all.of(name, field); spec.Description == "" {
				t.Errorf("%s: the field for %s has no comment", name, field)
			}
			fields[field] = spec
		}
	}
	for token, spec := range pkg.Types {
		describe(token[strings.LastIndex(token, ":")+1:], spec.Properties)
	}
	for token, spec := range pkg.Resources {
		name := token[strings.LastIndex(token, ":")+1:]
		spec.Description = all[name].text
		describe(name+"Args", spec.InputProperties)
		describe(name+"State", spec.Properties)
		pkg.Resources[token] = spec
	}
	for token, spec := range pkg.Functions {
		name := "G" + strings.TrimPrefix(token, "weir:index:g")
		spec.Description = all[name].text
		describe(name+"Args", spec.Inputs.Properties)
		describe(name+"Result", spec.ReturnType.ObjectTypeSpec.Properties)
		pkg.Functions[token] = spec
	}
	addCluster(t, &pkg)
	addConfig(&pkg, all["Config"])
	adaptToPrograms(t, &pkg)
	var got bytes.Buffer
	encoder := json.NewEncoder(&got)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(pkg); err != nil {
		t.Fatal(err)
	}
	if *rewrite {
		if err := os.WriteFile(schemaFile, got.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if !bytes.Equal(got.Bytes(), schema) {
		t.Errorf("%s is stale: run make generate, and look at the change\ngot:\n%s", schemaFile, got.Bytes())
	}
}

func TestGeneratedSDK_MatchesSchema(t *testing.T) {
	if *rewrite {
		t.Skip("the generator runs next")
	}
	got, err := os.ReadFile(sumFile)
	if err != nil {
		t.Fatal(err)
	}
	if want := fmt.Sprintf("%x  schema.json\n", sha256.Sum256(schema)); string(got) != want {
		t.Errorf("%s: got %q, want %q: run make generate", sumFile, got, want)
	}
}
