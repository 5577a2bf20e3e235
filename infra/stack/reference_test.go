package stack_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"weir/infra/stack"
	"weir/testenv/golden"
)

// The stack file reference is generated from the comments on the Go types. The test fails if a key has no
// comment or if the page is out of date.
func TestConfigReferenceIsUpToDate(t *testing.T) {
	s := schema{structs: map[string]*ast.StructType{}, docs: map[string]string{}, words: map[string]string{}, notes: notes()}
	for _, file := range []string{"config.go", "config_secret.go"} {
		s.read(t, file)
	}
	inputs := schema{structs: map[string]*ast.StructType{}, docs: map[string]string{}, words: map[string]string{}}
	inputs.read(t, "../../provision/kafka/spec.go")
	s.inline("Kafka", inputs.structs["Inputs"])
	var b strings.Builder
	b.WriteString("<!-- Generated from infra/stack; go test ./infra/stack -run Reference -update rewrites it. -->\n\n" + head)
	for _, name := range s.order {
		if name != "Secrets" && s.structs[name] != nil {
			b.WriteString(s.section(t, name))
		}
	}
	b.WriteString(s.forms("Settings", "Tunable", "Duration", "Bytes"))
	b.WriteString(s.secrets(t))
	for name := range s.notes {
		t.Errorf("the note on %s is of no use: there is no such key", name)
	}
	golden.File(t, "../../docs/reference/config.md", b.String())
}

const head = `# The stack file

The keys under ` + "`weir:cluster`" + ` in ` + "`Pulumi.STACK.yaml`" + `. [Examples](../stack-file.md) are in the
manual. An unknown key, a wrong type and a contradiction are
errors, all of them in one list and each with its path, before anything is
touched. Paths on this computer are taken from the project's directory; ` + "`~/`" + `
is your home directory.

The last column says what ` + "`ops up`" + ` does when a value changes on a running cluster:

| | |
|---|---|
| live | neither a broker nor a member of the ensemble is interrupted |
| rolls | the servers that read it are restarted one at a time, [with checks before and after each](../changes.md#when-a-broker-may-restart) |
| steps | machines come and go in an order that keeps the data |
| refused | ` + "`ops preview` and `ops up`" + ` end before anything is changed, and say why; the rest of the cell says how to do it by hand |
`

// notes returns extra text for the reference, which is appended to the source comments.
func notes() map[string]string {
	return map[string]string{
		"Config.Kafka":              "The brokers. They need `zookeeper`, or `mode: kraft`.",
		"Config.Jobs":               "The programs that run on the machines.",
		"Machine.User":              "See `port`.",
		"SSH.User":                  "Any other user needs sudo.",
		"SSH.InsecureIgnoreHostKey": "Any host that answers at a machine's address is trusted; every run warns of it.",
		"Jump.Address":              "An IP address or a DNS name; this computer is allowed, as a tunnel may end there.",
		"Jump.Port":                 "22 by default.",
		"Jump.User":                 "Who logs in there.",
		"Jump.PrivateKeyFile":       "The key to log in there with.",
		"Jump.HostKey":              "Its public keys, one authorized_keys line each.",
		"ZooKeeper.DataDir":         "That is /var/lib/weir/zookeeper.",
		"ZooKeeper.Config":          "Merged into zookeeper.properties. What has a key of its own here is refused.",
		"Kafka.Version":             "`ops version --kafka` lists the others; 0.8.2.1 is the article's.",
		"Kafka.DataDir":             "That is /var/lib/weir/kafka.",
		"Kafka.Config":              "Merged into server.properties. What has a key of its own here is refused.",
		"Kafka.DeleteData":          "It applies to the ensemble too.",
		"Kafka.Receipt":             "[What it costs](../changes.md#receipts).",
		"Topic.Name":                "Up to 249 letters, digits, and . _ -; two names that differ only by . and _ are refused.",
		"Topic.Partitions":          "It can be raised, never lowered.",
		"Topic.ReplicationFactor":   "`ops up` changes that of an existing topic.",
		"Topic.Config":              "The topic's own settings, retention.ms for example; what is not listed goes back to the brokers' default.",
		"Topic.DeleteData":          "It must be applied by an up before the topic is taken out.",
		"Job.Name":                  "Up to 28 lower-case letters, digits and hyphens, a letter first.",
		"Job.Machine":               "The name of the machine that it runs on.",
		"Job.Topic":                 "It must be one of `topics`.",
		"Job.Args":                  "`bin/jobs/linux-amd64/weir-producer --help` lists them. What the program refuses, `ops up` refuses before it changes a machine.",
	}
}

// schema holds the config types as parsed from the source.
type schema struct {
	order   []string
	structs map[string]*ast.StructType
	docs    map[string]string
	// words maps the names of constants to their values in a stack file.
	words map[string]string
	// notes holds the entries from notes() that have not been used yet.
	notes map[string]string
}

func (s *schema) read(t *testing.T, file string) {
	t.Helper()
	tree, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range tree.Decls {
		group, ok := d.(*ast.GenDecl)
		if !ok {
			continue
		}
		for _, spec := range group.Specs {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				name := spec.Name.Name
				s.order, s.docs[name] = append(s.order, name), oneLine(group.Doc)
				if st, ok := spec.Type.(*ast.StructType); ok && name != "Secret" {
					s.structs[name] = st
				}
			case *ast.ValueSpec:
				if lit, ok := spec.Values[0].(*ast.BasicLit); ok && spec.Names[0].IsExported() {
					s.words[spec.Names[0].Name], _ = strconv.Unquote(lit.Value)
				}
			}
		}
	}
}

// inline replaces a section's embedded struct with its fields, skipping any that the section shadows.
func (s *schema) inline(section string, embedded *ast.StructType) {
	list := s.structs[section].Fields
	at := slices.IndexFunc(list.List, func(f *ast.Field) bool { return len(f.Names) == 0 })
	own := func(f *ast.Field) bool {
		return slices.ContainsFunc(list.List, func(has *ast.Field) bool { return len(has.Names) > 0 && has.Names[0].Name == f.Names[0].Name })
	}
	list.List = slices.Replace(list.List, at, at+1, slices.DeleteFunc(slices.Clone(embedded.Fields.List), own)...)
}

// section returns the table of keys for one type.
func (s *schema) section(t *testing.T, name string) string {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "\n## %s\n\n%s\n\n| Key | Type | | Changed later |\n|---|---|---|---|\n", name, s.docs[name])
	keys := map[string]string{}
	for _, f := range s.structs[name].Fields.List {
		keys[f.Names[0].Name] = key(f)
	}
	for _, f := range s.structs[name].Fields.List {
		if key(f) == "-" {
			continue
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", key(f), s.kind(f.Type), s.yamlNames(s.text(t, name, f), keys), changeEffect(name+"."+key(f)))
	}
	return b.String()
}

// changeEffect describes the effect of changing a key on a running cluster.
func changeEffect(key string) string {
	row := stack.Changes()[key]
	return strings.TrimSuffix(string(row.How)+": "+row.Note, ": ")
}

// text returns a field's description: its comments followed by its note. A field with neither inherits the
// description of its type.
func (s *schema) text(t *testing.T, of string, f *ast.Field) string {
	t.Helper()
	name := of + "." + f.Names[0].Name
	doc := strings.TrimSpace(oneLine(f.Doc) + " " + oneLine(f.Comment))
	if note, ok := s.notes[name]; ok {
		delete(s.notes, name)
		if doc == "" {
			return note
		}
		return strings.TrimSuffix(doc, ".") + ". " + note
	}
	if typed, ok := f.Type.(*ast.Ident); ok && doc == "" {
		doc = s.docs[typed.Name]
	}
	if doc == "" {
		t.Errorf("%s has no comment: it is the reference's text", name)
	}
	return doc
}

func key(f *ast.Field) string {
	tag, _ := strconv.Unquote(f.Tag.Value)
	return reflect.StructTag(tag).Get("yaml")
}

var (
	word = regexp.MustCompile(`\b([A-Z][A-Za-z0-9]*|nil)\b`)
	// products are field names that refer to the product, not the key, when they appear in a sentence.
	products = map[string]bool{"ZooKeeper": true, "Kafka": true, "SSH": true, "Java": true}
)

// yamlNames replaces the Go field and constant names in a comment with their YAML spelling.
func (s *schema) yamlNames(doc string, keys map[string]string) string {
	return word.ReplaceAllStringFunc(doc, func(w string) string {
		if to, ok := keys[w]; ok && !products[w] && to != "-" {
			return "`" + to + "`"
		}
		if to, ok := s.words[w]; ok {
			return "`" + to + "`"
		}
		if w == "nil" {
			return "left out"
		}
		return w
	})
}

// kind returns the user-facing name of a type.
func (s *schema) kind(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return s.kind(e.X)
	case *ast.ArrayType:
		return "list of " + s.kind(e.Elt)
	case *ast.MapType:
		return s.kind(e.Key) + ": " + s.kind(e.Value)
	case *ast.Ident:
		if s.docs[e.Name] != "" {
			return fmt.Sprintf("[%s](#%s)", e.Name, strings.ToLower(e.Name))
		}
		return map[string]string{
			"string": "text", "bool": "true or false", "int": "number", "int16": "number", "int32": "number", "float64": "number",
			"Text": "text", "Flag": "true or false", "Number": "number", // type parameters of kafka.Inputs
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
	fmt.Fprintf(&b, "\n## Secrets\n\nBeside `weir:cluster`, never in it. Each is set by `ops secret set`, without the\n"+
		"`weir:`, or by `pulumi config set --secret` ([SSH access](../ssh.md#secrets)); one that is not encrypted is refused.\n\n| Key | |\n|---|---|\n")
	for _, f := range s.structs["Secrets"].Fields.List {
		parts := inBrackets.FindStringSubmatch(oneLine(f.Doc))
		if parts == nil {
			t.Errorf("the comment of Secrets.%s does not begin with its name and (weir:key)", f.Names[0].Name)
			continue
		}
		fmt.Fprintf(&b, "| `%s` | %s |\n", parts[1], parts[2])
	}
	return b.String()
}

func oneLine(c *ast.CommentGroup) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(c.Text(), "|", `\|`)), " ")
}
