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
	"strings"

	"weir/provision/machine"
	"weir/provision/machine/systemd"
	"weir/provision/remote"
)

// Class is the name of the callback handler.
const Class = "weir.TokenValidator"

// The validator's own settings. It also reads the issuer, audience, claim and URL from Kafka's usual settings.
const (
	SettingPrefix        = "weir.oauth."
	KeysFileSetting      = SettingPrefix + "keys.file"
	CAFileSetting        = SettingPrefix + "ca.file"
	AudienceClaimSetting = SettingPrefix + "audience.claim"
)

//go:embed TokenValidator.java
var source string

// claimCheck replaces audCheck in the source only if it is needed, because a new source restarts the brokers.
const (
	audCheck   = ".setExpectedAudience(true, audiences.toArray(new String[0]))"
	claimCheck = `.setSkipDefaultAudienceValidation()
        .registerValidator((org.jose4j.jwt.consumer.Validator) context -> {
          String name = (String) configs.get("` + AudienceClaimSetting + `");
          Object claim = context.getJwtClaims().getClaimValue(name);
          if (claim instanceof String) { // only scopes are separated by spaces (RFC 8693, 4.2)
            claim = Set.of("scope", "scp").contains(name) ? List.of(((String) claim).split(" ")) : List.of(claim);
          }
          return claim instanceof List && ((List<?>) claim).contains(audiences.get(0)) ? null : "the claim " + name + " does not contain " + audiences.get(0);
        })`
)

//go:embed compile.sh
var compileScript string

// Validator holds the locations of the validator on a machine.
type Validator struct {
	// Home is the directory of the Kafka release.
	Home string
	// SourceDir holds the source and the script that compiles it. The broker's user must be able to create ClassDir.
	SourceDir, ClassDir string
	// OtherAudienceClaim selects the variant that reads [AudienceClaimSetting].
	OtherAudienceClaim bool
}

func (v Validator) source() string { return v.SourceDir + "/TokenValidator.java" }

func (v Validator) script() string { return v.SourceDir + "/compile-token-validator.sh" }

// Files returns the source and the script.
func (v Validator) Files() []machine.File {
	text := source
	if v.OtherAudienceClaim {
		text = strings.Replace(source, audCheck, claimCheck, 1)
	}
	return []machine.File{
		{Path: v.source(), Owner: "root", Group: "root", Mode: 0o644, Content: text, NoDiff: true},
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
