package kafka

import (
	"cmp"
	"crypto/sha256"
	"fmt"

	"weir/provision/kafka/internal/tokens"
	"weir/provision/kafka/listener"
	"weir/provision/machine"
	"weir/provision/machine/systemd"
)

// SigningKeysFile returns the path at which each broker saves the identity provider's keys after every successful
// request. The name depends on the URL, so that the keys of a previous provider are never used.
func (s Spec) SigningKeysFile() string {
	sum := sha256.Sum256([]byte(s.oauth().JWKSURL))
	return fmt.Sprintf("%s/jwks-%x.json", s.Layout.TempDir, sum[:8])
}

func (s Spec) providerCAFile() string { return s.Layout.ConfigDir + "/oauth-ca.pem" }

func (s Spec) tokenValidator() tokens.Validator {
	return tokens.Validator{Home: s.Release.Link(), SourceDir: s.Layout.ConfigDir, ClassDir: s.Layout.TempDir + "/oauth", OtherAudienceClaim: s.oauth().OtherAudienceClaim() != ""}
}

// tokenSettings returns the settings that the token validator reads.
func (s Spec) tokenSettings() []setting {
	o := s.oauth()
	if o == nil {
		return nil
	}
	rows := []setting{
		{key: "sasl.oauthbearer.expected.issuer", value: o.Issuer},
		{key: "sasl.oauthbearer.expected.audience", value: o.Audience},
		{key: "sasl.oauthbearer.sub.claim.name", value: cmp.Or(o.PrincipalClaim, tokens.DefaultClaim), note: "the principal is User:oauth: followed by this claim"},
		{key: listener.JWKSURLKey, value: o.JWKSURL},
		{key: tokens.KeysFileSetting, value: s.SigningKeysFile(), note: "used if the broker starts while the identity provider is down"},
	}
	if o.CACertificate != "" {
		rows = append(rows, setting{key: tokens.CAFileSetting, value: s.providerCAFile()})
	}
	if claim := o.OtherAudienceClaim(); claim != "" {
		rows = append(rows, setting{key: tokens.AudienceClaimSetting, value: claim})
	}
	return rows
}

// addTokenValidator adds the validator's files to a broker's state. A change to any of them restarts the broker.
func (s Spec) addTokenValidator(state *machine.State) (paths []string) {
	o := s.oauth()
	if o == nil {
		return nil
	}
	files := s.tokenValidator().Files()
	if o.CACertificate != "" {
		files = append(files, s.Layout.ConfigFile("oauth-ca.pem", o.CAFile()))
	}
	for _, f := range files {
		state.Files, paths = append(state.Files, f), append(paths, f.Path)
	}
	return paths
}

// loadTokenValidator makes a broker's unit compile the validator and put it on the class path.
func (s Spec) loadTokenValidator(unit *systemd.Service) {
	if s.oauth() != nil {
		s.tokenValidator().AddTo(unit)
	}
}
