package provider

import (
	"encoding"
	"go/ast"
	"reflect"
	"strings"
	"testing"

	pschema "github.com/pulumi/pulumi/pkg/v3/codegen/schema"

	"weir/infra/stack/clusterresource"
	"weir/infra/stack/config"
	shared "weir/provision/component"
)

var (
	stringType  = pschema.TypeSpec{Type: "string"}
	booleanType = pschema.TypeSpec{Type: "boolean"}
)

// addCluster adds the Cluster resource to the schema. Its inputs are derived from the stack file's types and their
// comments, so that a new key appears in both.
func addCluster(t *testing.T, pkg *pschema.PackageSpec) {
	t.Helper()
	s := clusterSchema{t, pkg.Types, sectionComments(t)}
	inputs := s.object(reflect.TypeFor[config.Config]())
	delete(inputs.Properties, "hideInventory") // a Cluster exports no stack output
	inputs.Properties["name"] = pschema.PropertySpec{TypeSpec: stringType, Description: "Identifies the cluster that owns the machines. " +
		"A machine that belongs to another cluster is rejected. Defaults to the names of the resource and the stack, joined by a hyphen."}
	inputs.Properties[clusterresource.SecretsKey] = pschema.PropertySpec{
		TypeSpec: pschema.TypeSpec{Type: "object", AdditionalProperties: &stringType}, // as a secret, the SDKs would make it one output, which is unknown if any value is
		Description: "The cluster's secrets, with the same keys as a stack's secrets, such as `" + strings.Join(config.SecretKeys(), "`, `") +
			"`, `password.USER` and `kafka.SETTING`. A key that is not listed here is looked up in the stack's config, under `weir:KEY`.",
	}
	pkg.Types[shared.ClusterType+"Machine"].Properties[clusterresource.InstanceIDKey] = pschema.PropertySpec{TypeSpec: stringType, Description: "The ID of the " +
		"virtual machine, or any constant for a physical one. A new ID means that the machine was replaced. " +
		"Only a container can omit it."}
	pkg.Types[shared.ClusterType+"SSH"].Properties[clusterresource.TrustKey] = pschema.PropertySpec{TypeSpec: booleanType, Description: "Pins the host key that " +
		"a new machine presents on the first connection, if no key is known for it. The fingerprint is printed as a warning. All later connections verify it."}
	pkg.Resources[shared.ClusterType] = pschema.ResourceSpec{
		IsComponent: true, InputProperties: inputs.Properties, RequiredInputs: inputs.Required,
		ObjectTypeSpec: pschema.ObjectTypeSpec{
			Description: "Cluster installs Kafka on Linux machines over SSH, and manages its topics and users. Addresses, keys and IDs can be outputs of other resources. " +
				"The option ignoreChanges has no effect on it; set that on the resources that supply its inputs. Some descriptions mention `ops`, weir's command-line tool.",
			Required: []string{clusterresource.BootstrapOutput, clusterresource.InventoryOutput, clusterresource.UsersOutput},
			Properties: map[string]pschema.PropertySpec{
				clusterresource.BootstrapOutput: {TypeSpec: stringType, Description: "The value of bootstrap.servers for clients. In a secured cluster, it names the listener for passwords."},
				clusterresource.CAOutput:        {TypeSpec: stringType, Description: "The PEM-encoded CA certificate that clients use to verify the brokers. It is absent without TLS."},
				clusterresource.InventoryOutput: {TypeSpec: stringType, Description: "The inventory in JSON, as `ops stack inventory` prints it. It is a secret if it contains SSH secrets."},
				clusterresource.UsersOutput: {
					TypeSpec: pschema.TypeSpec{Type: "object", AdditionalProperties: &pschema.TypeSpec{Ref: "#/types/weir:index:UserLogin"}}, Secret: true,
					Description: "The credentials of the users that authenticate with a password, keyed by username.",
				},
			},
		},
	}
}

// clusterSchema converts the stack file's sections to the schema's types.
type clusterSchema struct {
	t     *testing.T
	types map[string]pschema.ComplexTypeSpec
	// comments is keyed by type name, and by TYPE.FIELD.
	comments map[string]string
}

func (s clusterSchema) object(section reflect.Type) pschema.ObjectTypeSpec {
	spec := pschema.ObjectTypeSpec{Type: "object", Description: s.comments[section.Name()], Properties: map[string]pschema.PropertySpec{}}
	for _, f := range config.Fields(section) {
		owner := section
		if len(f.Index) > 1 {
			owner = section.FieldByIndex(f.Index[:len(f.Index)-1]).Type
		}
		name, _, _ := strings.Cut(owner.Name(), "[")
		text, ok := strings.CutPrefix(s.comments[name+"."+f.Name], f.Name+" ")
		if !ok {
			s.t.Fatalf("%s.%s needs a comment that starts with the field's name", name, f.Name)
		}
		key := f.Tag.Get("yaml")
		if strings.HasSuffix(text, " Required.") && !strings.Contains(text, "can omit it") {
			spec.Required = append(spec.Required, key)
		}
		spec.Properties[key] = pschema.PropertySpec{TypeSpec: s.typeOf(f.Type), Description: keyDescription(text)}
	}
	return spec
}

// keyDescription converts the text that follows a field's name in the comment on a key of the stack file.
func keyDescription(text string) string {
	text = strings.TrimSuffix(strings.TrimSuffix(text, " Required."), " Optional.")
	text = strings.ReplaceAll(strings.TrimPrefix(text, "is "), "](../", "](docs/")
	return strings.ToUpper(text[:1]) + text[1:]
}

func (s clusterSchema) typeOf(t reflect.Type) pschema.TypeSpec {
	if reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]()) {
		return stringType
	}
	switch t.Kind() {
	case reflect.Pointer:
		return s.typeOf(t.Elem())
	case reflect.String:
		return stringType
	case reflect.Bool:
		return booleanType
	case reflect.Int, reflect.Int16, reflect.Int32, reflect.Int64:
		return pschema.TypeSpec{Type: "integer"}
	case reflect.Float64:
		return pschema.TypeSpec{Type: "number"}
	case reflect.Slice:
		return pschema.TypeSpec{Type: "array", Items: new(s.typeOf(t.Elem()))}
	case reflect.Map:
		return pschema.TypeSpec{Type: "object", AdditionalProperties: new(s.typeOf(t.Elem()))}
	case reflect.Struct:
		name := shared.ClusterType + t.Name()
		if _, begun := s.types[name]; !begun {
			s.types[name] = pschema.ComplexTypeSpec{} // a jump host refers to its own type
			s.types[name] = pschema.ComplexTypeSpec{ObjectTypeSpec: s.object(t)}
		}
		return pschema.TypeSpec{Ref: "#/types/" + name}
	}
	s.t.Fatalf("the type %s has no equivalent in the schema", t)
	return pschema.TypeSpec{}
}

// sectionComments returns the comments on the stack file's types and their fields, each as one line.
func sectionComments(t *testing.T) map[string]string {
	t.Helper()
	all := map[string]string{}
	add := func(key string, c *ast.CommentGroup) {
		if all[key] == "" {
			all[key] = strings.Join(strings.Fields(c.Text()), " ")
		}
	}
	eachType(t, "../stack/config/*.go", func(doc *ast.CommentGroup, declared *ast.TypeSpec) {
		add(declared.Name.Name, doc)
		if section, ok := declared.Type.(*ast.StructType); ok {
			for _, f := range section.Fields.List {
				for _, field := range f.Names {
					add(declared.Name.Name+"."+field.Name, f.Doc)
				}
			}
		}
	})
	return all
}
