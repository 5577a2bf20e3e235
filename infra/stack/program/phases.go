package program

import (
	"crypto/sha256"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"os"
	"strings"

	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"

	"weir/infra/stack/catalog"
	"weir/infra/stack/config"
	"weir/infra/stack/declare"
	"weir/infra/weir"
	"weir/provision/preflight"
)

// phases returns the functions that declare the phases of an update, by kind. They span all components.
func phases() map[string]declare.Func {
	return map[string]declare.Func{"Preflight": declarePreflight, "Rebalance": declareRebalance, "Verification": declareVerification}
}

func declarePreflight(d *declare.Declaration) error {
	if len(d.Containers) == len(d.Config.Machines) { // weir's own image meets the requirements
		return nil
	}
	subjects, _ := catalog.Subjects(d.Config, d.Root) // fails for some unknown values; the resources report any other error
	hosts := weir.PreflightHostArray{}
	for i, s := range subjects {
		m := d.Config.Machines[i]
		text, err := json.Marshal(preflight.Requirements(s))
		if err != nil {
			return err
		}
		hosts = append(hosts, weir.PreflightHostArgs{Machine: pulumi.String(m.Name), Connection: d.Connection(m.Name), Requirements: pulumi.String(text)})
	}
	checks, err := weir.NewPreflight(d.Context, d.Name("preflight"), &weir.PreflightArgs{
		Cluster: pulumi.String(d.Config.Name), Hosts: hosts, Skip: declare.OptionalStrings(d.Config.OS.SkipChecks),
		Strict: pulumi.Bool(true),
	}, d.Options("")...)
	if err == nil {
		d.Phases = append(d.Phases, checks.URN())
	}
	return err
}

func declareRebalance(d *declare.Declaration) error {
	if d.Brokers == nil {
		return nil
	}
	name := d.After(d.Config.Name, d.OutputDependencies...)
	moves, err := weir.NewRebalance(d.Context, d.Name("rebalance"), &weir.RebalanceArgs{Cluster: name}, d.Options("")...)
	if err == nil {
		d.Phases = append(d.Phases, moves.URN())
	}
	return err
}

// declareVerification also adds the description of the cluster. That does not wait for the last phases, so ops can use it after they have failed.
func declareVerification(d *declare.Declaration) error {
	output(d)
	if !d.Config.Verifies() {
		return nil
	}
	home, _ := os.UserHomeDir() // without one, no path is below it
	digest, err := revision(d.Config, home)
	if err != nil {
		return err
	}
	_, err = weir.NewVerification(d.Context, d.Name("verification"), &weir.VerificationArgs{
		Inventory: d.After(d.Outputs[Output], d.Phases...), Revision: pulumi.String(digest),
	}, d.Options("")...)
	return err
}

// revision returns a digest of the config that is the same in every clone of the project. It depends neither on the
// order of the fields nor on the unset ones, so a new key does not change it.
func revision(c config.Config, home string) (string, error) {
	encoded, err := jsonv2.Marshal(c, json.DefaultOptionsV1(), jsonv2.OmitZeroStructFields(true))
	if err == nil {
		err = (*jsontext.Value)(&encoded).Canonicalize()
	}
	if err != nil {
		return "", err
	}
	text := string(encoded)
	for _, dir := range []struct{ path, name string }{{c.Root, "."}, {home, "~"}} {
		if dir.path == "" {
			continue
		}
		quoted, _ := jsontext.AppendQuote(nil, dir.path+"/") // invalid UTF-8 is replaced, as in the config
		text = strings.ReplaceAll(text, strings.TrimSuffix(string(quoted), `"`), `"`+dir.name+"/")
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(text))), nil
}
