package schema_test

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/infra/stack/catalog"
	internal "weir/infra/stack/config"
	"weir/infra/stack/parse"
	"weir/infra/stack/parse/parsetest"
	"weir/testenv/golden"
)

// The stack file reference is generated from the comments on the Go types, whose conventions are described in
// the comment on package config. The test fails if a comment does not follow them or if the page is out of date.
func TestConfigReferenceIsUpToDate(t *testing.T) {
	s := readSchema(t)
	var b strings.Builder
	b.WriteString("<!-- Generated from infra/stack/config. To update it, run: go test ./infra/stack/schema -run Reference -update -->\n\n" + head)
	for _, name := range s.sections() {
		b.WriteString(s.section(t, name))
	}
	b.WriteString(s.forms("Settings", "Tunable", "Duration", "Bytes"))
	b.WriteString(s.secrets(t))
	golden.File(t, "../../../docs/reference/config.md", b.String())
}

// defaultsTemplates are clusters in which <Section.key> or <Section> marks the position for a key. The first
// cluster that has a position for the key is used.
var defaultsTemplates = []string{
	`{<Config> machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, insecureIgnoreHostKey: true},
  kafka: {<Kafka.controllerDataDir> <Kafka.controllerHeap> version: 4.4.0, mode: kraft, controllers: {a: 3001},
    plugins: [{<Plugin> name: p, maven: ["g:a:1"]}],
    tls: {<TLS>}, security: {<Security>}},
  users: {u: {<User>}}}`,
	`{machines: [{name: a, address: 10.0.0.1}], containers: {<Containers>}, java: {<Java>}, os: {<OS>},
  ssh: {<SSH> agent: true, insecureIgnoreHostKey: true, jump: {<Jump> address: 10.0.0.9}},
  zookeeper: {<ZooKeeper>}, kafka: {<Kafka>}, hdfs: {<HDFS>}, spark: {<Spark>}, connect: {<Connect>}, monitoring: {<Monitoring>},
  topics: [{<Topic> name: t}], backups: [{<Backup> name: b, topics: [t], to: /backup}],
  jobs: [{<Job> name: s, kind: spark, machine: a, topic: t},
    {name: p, kind: popularity, machine: a, topic: t, http: {<HTTP> access: public}}]}`,
	`{machines: [{name: a, address: 10.0.0.1}], ssh: {agent: true, insecureIgnoreHostKey: true},
  kafka: {version: 4.4.0, mode: kraft, tls: {}, security: {oauth: {<OAuth> issuer: i, audience: a, jwksUrl: "https://idp.example/keys"}}}}`,
}

// Setting a key to its documented default must have the same effect as omitting it. Some defaults are applied
// after parsing, so the test compares the desired machine states and the inventory instead of the config.
func TestConfigReference_LiteralDefaultsMatchBehavior(t *testing.T) {
	literal, marker := regexp.MustCompile("^`([^`]+)`$"), regexp.MustCompile(`<[\w.]+>`)
	effect := func(t *testing.T, cluster string) []any {
		t.Helper()
		src := parsetest.Source("test")
		src.Cluster = []byte(marker.ReplaceAllString(cluster, ""))
		c, err := parse.Cluster(src)
		if err != nil {
			t.Fatalf("%v\n%s", err, src.Cluster)
		}
		subjects, err := catalog.Subjects(c, src.Root)
		if err != nil {
			t.Fatal(err)
		}
		balance := cmp.Or(c.Kafka.Balance, internal.AskToBalance)
		return []any{subjects, catalog.Inventory(c, src.Root), c.Containers, balance, internal.Config(c).Verifies()}
	}
	s := readSchema(t)
	for _, section := range s.sections() {
		for _, f := range s.keys(section) {
			_, stated := splitDefault(commentOf(f))
			value := literal.FindStringSubmatch(stated)
			if value == nil {
				continue
			}
			name := section + "." + key(f)
			t.Run(name, func(t *testing.T) {
				entry := key(f) + ": " + value[1] + ","
				insert := strings.NewReplacer("<"+name+">", entry, "<"+section+">", entry)
				i := slices.IndexFunc(defaultsTemplates, func(cluster string) bool { return insert.Replace(cluster) != cluster })
				if i < 0 {
					t.Fatal("no cluster in defaultsTemplates has a position for this key")
				}
				if cluster := defaultsTemplates[i]; !reflect.DeepEqual(effect(t, insert.Replace(cluster)), effect(t, cluster)) {
					t.Errorf("setting the key to its documented default, %s, differs from omitting it", value[1])
				}
			})
		}
	}
}

const head = `# Stack file reference

This page lists the keys under ` + "`weir:cluster`" + ` in ` + "`Pulumi.STACK.yaml`" + `. For examples, see
[The stack file](../stack-file.md).

Unknown keys, wrong types and conflicting values are errors. weir reports them together, each with its path, before it
changes anything. Relative paths on your workstation are resolved against the project directory, and ` + "`~/`" + ` is your home
directory. A required key is required only if its section is present.

The last column of each table describes what ` + "`ops up`" + ` does when you change the value on a running cluster:

| Effect | Meaning |
|---|---|
| live | The change is applied without restarting any broker or ZooKeeper server. |
| rolls | The affected servers are restarted one at a time, or brokers [in batches](../changes.md#restart-in-batches) if you allow that, with [health checks before and after each restart](../changes.md#when-a-broker-may-restart). |
| steps | The change is applied in several steps, in an order that preserves the data. |
| refused | ` + "`ops preview` and `ops up`" + ` report an error and change nothing. The rest of the cell describes how to make the change manually. |
`

// schema holds the config types as parsed from the source.
type schema struct {
	order   []string
	structs map[string]*ast.StructType
	docs    map[string]string
}

// readSchema parses the config types.
func readSchema(t *testing.T) *schema {
	t.Helper()
	s := parseSchema(t, "../config/config.go", "../config/secret.go")
	shared := parseSchema(t, "../../../provision/kafka/options.go").keys("Options")
	section := s.structs["Kafka"].Fields
	embedded := slices.IndexFunc(section.List, func(f *ast.Field) bool { return len(f.Names) == 0 })
	section.List = slices.Replace(section.List, embedded, embedded+1, shared...)
	return s
}

// parseSchema returns the types that the given Go files declare.
func parseSchema(t *testing.T, files ...string) *schema {
	t.Helper()
	s := &schema{structs: map[string]*ast.StructType{}, docs: map[string]string{}}
	for _, file := range files {
		tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range tree.Decls {
			group, ok := d.(*ast.GenDecl)
			if !ok || group.Tok != token.TYPE {
				continue
			}
			for _, spec := range group.Specs {
				declared := spec.(*ast.TypeSpec)
				name := declared.Name.Name
				s.order, s.docs[name] = append(s.order, name), oneLine(group.Doc)
				if st, ok := declared.Type.(*ast.StructType); ok && name != "Secret" {
					s.structs[name] = st
				}
			}
		}
	}
	return s
}

// sections returns the names of the types that are sections of weir:cluster, in source order.
func (s *schema) sections() []string {
	return slices.DeleteFunc(slices.Clone(s.order), func(name string) bool { return name == "Secrets" || s.structs[name] == nil })
}

// keys returns the fields of a section that can be set in a stack file.
func (s *schema) keys(section string) []*ast.Field {
	return slices.DeleteFunc(slices.Clone(s.structs[section].Fields.List), func(f *ast.Field) bool { return key(f) == "-" })
}

// section returns the table of keys for one type.
func (s *schema) section(t *testing.T, name string) string {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| Key | Type | Default | Description | Effect of a change |\n|---|---|---|---|---|\n", name, s.docs[name])
	for _, f := range s.keys(name) {
		field := f.Names[0].Name
		doc, stated := splitDefault(commentOf(f))
		predicate, ok := strings.CutPrefix(doc, field+" ")
		if !ok {
			t.Errorf("%s.%s needs a comment that starts with the field's name", name, field)
			continue
		}
		value := cmp.Or(stated, s.impliedDefault(f.Type))
		if value == "" {
			t.Errorf(`the comment on %s.%s must end with "Defaults to X.", "Required." or "Optional."`, name, field)
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s | %s |\n", key(f), s.kind(f.Type), value, description(predicate), changeEffect(name+"."+key(f)))
	}
	return b.String()
}

// changeEffect describes the effect of changing a key on a running cluster.
func changeEffect(key string) string {
	row := catalog.Changes()[key]
	return strings.TrimSuffix(string(row.How)+": "+row.Note, ": ")
}

// commentOf returns the comments above and beside a field as one line.
func commentOf(f *ast.Field) string {
	return strings.TrimSpace(oneLine(f.Doc) + " " + oneLine(f.Comment))
}

// defaultSentence matches the sentence that states a key's default, which is the last one in its comment.
var defaultSentence = regexp.MustCompile(` (Defaults to (.+)|Required|Optional)\.$`)

// splitDefault splits a comment into the description and the text for the Default column, which is empty if the
// comment states no default.
func splitDefault(comment string) (doc, value string) {
	found := defaultSentence.FindStringSubmatch(comment)
	if found == nil {
		return comment, ""
	}
	return strings.TrimSuffix(comment, found[0]), cmp.Or(found[2], map[string]string{"Required": "required", "Optional": "none"}[found[1]])
}

// impliedDefault returns the default of a key whose comment states none, or "" if its type requires one.
func (s *schema) impliedDefault(e ast.Expr) string {
	switch name := types.ExprString(e); {
	case name == "bool" || name == "Flag":
		return "`false`"
	case name == "Settings" || strings.HasPrefix(name, "[]") || strings.HasPrefix(name, "map[") || s.structs[strings.TrimPrefix(name, "*")] != nil:
		return "none"
	}
	return ""
}

// description turns the text that follows a field's name into a table cell: "is the port" becomes "The port",
// and "lists the topics" becomes "Lists the topics".
func description(predicate string) string {
	text := strings.TrimPrefix(predicate, "is ")
	return strings.ToUpper(text[:1]) + text[1:]
}

func key(f *ast.Field) string {
	tag, _ := strconv.Unquote(f.Tag.Value)
	return reflect.StructTag(tag).Get("yaml")
}

// kind returns the user-facing name of a type.
func (s *schema) kind(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return s.kind(e.X)
	case *ast.ArrayType:
		return "list of " + s.kind(e.Elt)
	case *ast.MapType:
		return "map of " + s.kind(e.Value)
	case *ast.Ident:
		if s.docs[e.Name] != "" {
			return fmt.Sprintf("[%s](#%s)", e.Name, strings.ToLower(e.Name))
		}
		return map[string]string{
			"string": "string", "bool": "boolean", "int": "integer", "int16": "integer", "int32": "integer", "float64": "number",
		}[e.Name]
	}
	return ""
}

// forms returns the sections for types that have no keys.
func (s *schema) forms(names ...string) string {
	var b strings.Builder
	for _, name := range names {
		fmt.Fprintf(&b, "\n## %s\n\n%s\n", name, s.docs[name])
	}
	return b.String()
}

// inBrackets extracts the parenthesized config key from a secret's comment.
var inBrackets = regexp.MustCompile(`^\w+ \((weir:\w+)\) (.*)$`)

func (s *schema) secrets(t *testing.T) string {
	t.Helper()
	var b strings.Builder
	b.WriteString("\n## Secrets\n\nSecrets are stored next to `weir:cluster`, not under it, and must be encrypted or be\n" +
		"[references](../ssh.md#secret-references). Encrypt one with `ops secret set`, omitting the `weir:` prefix, or with\n" +
		"`pulumi config set --secret`.\n\n" +
		"| Key | Type | Default | Description |\n|---|---|---|---|\n")
	for _, f := range s.structs["Secrets"].Fields.List {
		parts := inBrackets.FindStringSubmatch(oneLine(f.Doc))
		if parts == nil {
			t.Errorf("the comment of Secrets.%s does not begin with its name and (weir:key)", f.Names[0].Name)
			continue
		}
		fmt.Fprintf(&b, "| `%s` | string | none | %s |\n", parts[1], description(parts[2]))
	}
	return b.String()
}

func oneLine(c *ast.CommentGroup) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(c.Text(), "|", `\|`)), " ")
}
