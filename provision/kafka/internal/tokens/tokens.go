// Package tokens installs the class with which brokers validate OAuth tokens.
//
// Kafka's own OAuthBearerValidatorCallbackHandler has two faults in every version from 3.9 to 4.4. It uses the
// token's subject as the principal, so a subject such as CN=broker is a super user. And it fails the broker's start
// if the JWKS server is down, unless the keys are in a file, which it reads only once.
//
// TokenValidator.java uses only Kafka's public callback interface and jose4j, which Kafka ships. It prefixes the name
// itself, so the default principal builder applies, and controllers read forwarded principals without any change.
// Each machine compiles it against the installed release.
package tokens

import (
	_ "embed"
	"fmt"

	"weir/provision/machine"
	"weir/provision/remote"
	"weir/provision/systemd"
)

// Class is the name of the callback handler.
const Class = "weir.TokenValidator"

// The validator's own settings. It also reads the issuer, audience, claim and URL from Kafka's usual settings.
const (
	SettingPrefix   = "weir.oauth."
	KeysFileSetting = SettingPrefix + "keys.file"
	CAFileSetting   = SettingPrefix + "ca.file"
)

//go:embed TokenValidator.java
var source string

//go:embed compile.sh
var compileScript string

// Validator holds the locations of the validator on a machine.
type Validator struct {
	// Home is the directory of the Kafka release.
	Home string
	// SourceDir holds the source and the script that compiles it. The broker's user must be able to create ClassDir.
	SourceDir, ClassDir string
}

func (v Validator) source() string { return v.SourceDir + "/TokenValidator.java" }

func (v Validator) script() string { return v.SourceDir + "/compile-token-validator.sh" }

// Files returns the source and the script.
func (v Validator) Files() []machine.File {
	return []machine.File{
		{Path: v.source(), Owner: "root", Group: "root", Mode: 0o644, Content: source, NoDiff: true},
		{Path: v.script(), Owner: "root", Group: "root", Mode: 0o644, Content: compileScript, NoDiff: true},
	}
}

// AddTo makes a broker's unit compile the validator if necessary, and puts it on the class path. Kafka's jars stay
// first, because a class data sharing archive applies only if the class path starts with the jars that it was built from.
func (v Validator) AddTo(unit *systemd.Service) {
	unit.Prepare = append(unit.Prepare, []string{"/bin/sh", v.script(), v.Home, v.source(), v.ClassDir})
	unit.Environment = append(unit.Environment, systemd.Variable{Name: "CLASSPATH", Value: v.Home + "/libs/*:" + v.ClassDir})
}

// Precheck returns the part of a [machine.Precheck] that refuses a plan if the validator does not compile with the
// machine's Java and the new release, because the broker would not start.
func (v Validator) Precheck() string {
	return fmt.Sprintf(`if ! errors=$(sh "$staged"%s "$release" "$staged"%s "$staged/classes" 2>&1); then
  printf 'cannot compile the OAuth token validator: %%s\n' "$(printf '%%s\n' "$errors" | head -n 3 | tr '\n' ' ' | cut -c1-500)" >&2
  echo 'hint: install a Java runtime that has the module jdk.compiler, such as the one of the distribution (docs/listeners.md#oauth)' >&2
  exit 1
fi
`, remote.Quote(v.script()), remote.Quote(v.source()))
}
