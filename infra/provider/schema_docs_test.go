package provider

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	pschema "github.com/pulumi/pulumi/pkg/v3/codegen/schema"

	"weir/infra/provider/internal/adapter"
)

// addConfig adds the provider's configuration, which infer does not know.
func addConfig(pkg *pschema.PackageSpec, config *commented) {
	keys := map[string]pschema.PropertySpec{}
	for key, text := range config.fields {
		keys[key] = pschema.PropertySpec{TypeSpec: stringType, Description: text, Secret: slices.Contains(adapter.SecretsOf[Config](), key)}
	}
	pkg.Config.Variables = keys
	pkg.Provider = &pschema.ResourceSpec{InputProperties: keys}
	pkg.Provider.Description = strings.Replace(config.text, "Config", "The configuration", 1)
}

// forPrograms rewords the comments that the schema shares with the stack file's reference.
var forPrograms = strings.NewReplacer(
	"require `--yes-delete-data`.", "fail unless `WEIR_EXPIRE_RECORDS` lists the topic.",
	" Without a terminal, `ops up` then also requires `--yes`, unless all machines are containers.", "",
	" `ops init` and `ops adopt` set it.", "",
	" In a stack file, an entry of the form `{file: PATH, prefixes: [PREFIX]}` confines the file to names with those prefixes.", "",
	"with `ops secret set connect.ordersDb`", "as `connect.ordersDb` in the cluster's `secrets`",
	"with `ops secret set kafka.ssl.keystore.password`", "as `kafka.ssl.keystore.password` in the cluster's `secrets`",
	" If neither is set, ops prompts for it when run in a terminal.", "",
	"a dedicated key in the stack file", "their own input",
	"an `ops up`", "an update", "`ops up`", "`pulumi up`", "the next up ", "the next update ", "the stack file", "the cluster",
)

var onlyForOps = regexp.MustCompile(`ops (up|init|secret)\b|--yes|stack file`)

// adaptToPrograms completes the descriptions for a reader who uses only the Pulumi CLI.
func adaptToPrograms(t *testing.T, pkg *pschema.PackageSpec) {
	reword := func(properties map[string]pschema.PropertySpec) {
		for name, spec := range properties {
			if spec.Description = forPrograms.Replace(spec.Description); onlyForOps.MatchString(spec.Description) {
				t.Errorf("the description of %s needs an entry in forPrograms: %s", name, spec.Description)
			}
			properties[name] = spec
		}
	}
	for _, spec := range pkg.Types {
		reword(spec.Properties)
	}
	for token, spec := range pkg.Resources {
		reword(spec.InputProperties)
		reword(spec.Properties)
		switch strings.TrimPrefix(token, "weir:index:") {
		case "Cluster":
			spec.Description += example(t, "typescript", "platform/index.ts")
		case "Topic":
			spec.Description += example(t, "python", "application/__main__.py") +
				"\n\n## Import\n\nThe ID is the topic's name. The provider must have a client's credentials.\n\n```sh\npulumi import weir:index:Topic orders shop.orders\n```"
		case "User":
			spec.Description += "\n\n## Import\n\nThe ID is the user's name. The provider must have a client's " +
				"credentials.\n\n```sh\npulumi import weir:index:User checkout shop-checkout\n```"
		case "Machine": // infer could not decode older states if the field were required
			spec.Required = append(spec.Required, "ipAddress")
		case "Instances", "Preflight", "Rebalance", "Verification":
			spec.Description += " Only a Cluster should create this resource."
		default:
			spec.Description += " Prefer a Cluster, which creates this resource."
		}
		pkg.Resources[token] = spec
	}
}

// example quotes a program that the suite languages runs.
func example(t *testing.T, language, file string) string {
	text, err := os.ReadFile("../../docs/examples/" + file)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("\n\n## Example Usage\n\n```%s\n%s```", language, text)
}
