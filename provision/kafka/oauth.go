package kafka

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"weir/provision/kafka/listener"
	"weir/provision/machine/jvm"
	"weir/provision/problem"
)

// AllowedURLsProperty is the system property that lists the URLs that OAuth settings may name.
const AllowedURLsProperty = "org.apache.kafka.sasl.oauthbearer.allowed.urls"

func (s Spec) oauthListeners() []listener.OAuth {
	custom := s.Endpoints().Custom()
	return append(listener.WithOAuth(s.Declared(), custom.Of(OnBrokers).Listeners()...),
		listener.WithOAuth(s.withControllerConfig().Declared(), custom.Of(ForControllers).Listeners()...)...)
}

// DerivesAllowedURLs reports whether the version needs [AllowedURLsProperty]. weir then derives it
// from the OAuth settings, unless JVMOptions sets it.
func (s Spec) DerivesAllowedURLs() bool { return s.version().Features.Has(OAuthAllowList) }

// allowedURLs returns the list in JVMOptions, if there is one.
func (s Spec) allowedURLs() (urls []string, set bool) {
	for option := range strings.FieldsSeq(s.JVMOptions) {
		if name, list, _ := strings.Cut(option, "="); name == "-D"+AllowedURLsProperty {
			urls, set = strings.Split(list, ","), true
		}
	}
	return urls, set
}

// withAllowedURLs returns the service with the system property that its OAuth listeners need.
func (s Spec) withAllowedURLs() jvm.Service {
	var urls []string
	for _, l := range s.oauthListeners() {
		urls = append(urls, l.URLs()...)
	}
	slices.Sort(urls)
	if _, set := s.allowedURLs(); !set && len(urls) > 0 && s.DerivesAllowedURLs() {
		s.JVMOptions += " -D" + AllowedURLsProperty + "=" + strings.Join(slices.Compact(urls), ",")
	}
	return s.Service
}

// declaredJVMOptions is the inverse of withAllowedURLs, for a spec that was read from a machine.
func (s Spec) declaredJVMOptions() string {
	read := s.JVMOptions
	s.JVMOptions, _, _ = strings.Cut(read, "-D"+AllowedURLsProperty+"=")
	if s.JVMOptions = strings.TrimSpace(s.JVMOptions); strings.TrimSpace(s.withAllowedURLs().JVMOptions) == read {
		return s.JVMOptions
	}
	return read
}

// renameOAuthHandlers replaces the callback handlers that Kafka 4 removed. Settings that no server
// parses stay as they are, because changing them would restart a running cluster.
func (s Spec) renameOAuthHandlers(settings map[string]string) {
	if !s.version().Features.Has(OAuthAllowList) {
		return
	}
	for key, value := range settings {
		handler, removed := strings.CutPrefix(strings.TrimSpace(value), listener.SecuredPackage)
		parsed := strings.HasPrefix(key, "sasl.") || slices.ContainsFunc(s.Endpoints().Custom(), func(l Endpoint) bool { return strings.HasPrefix(key, l.Prefix()) })
		if removed && parsed && strings.HasSuffix(key, ".callback.handler.class") {
			settings[key] = listener.OAuthPackage + handler
		}
	}
}

// listableURL matches a URL that can be an element of the list. Kafka splits the list at commas, and the
// start script at white space.
var listableURL = regexp.MustCompile(`^[^\s,]+$`)

// validateOAuth reports OAuth settings with which a server would exit at startup. The trial run does
// not find them, because it creates no listener.
func validateOAuth(s Spec, p *problem.List) {
	allowed, explicit := s.allowedURLs()
	const secret = "${secret}" // the values are not always known here
	s.Secrets = maps.Clone(s.Secrets)
	for key := range s.Secrets {
		s.Secrets[key] = secret
	}
	for _, l := range s.oauthListeners() {
		for _, u := range l.URLs() {
			switch {
			case !s.DerivesAllowedURLs() || slices.Contains(allowed, u) || strings.HasPrefix(u, "${") && explicit:
			case explicit:
				p.Add("jvmOptions", "-D%s is missing an OAuth URL of listener %s, so Kafka %s would not start; remove the option, and weir will derive it from the settings", AllowedURLsProperty, l.Name, s.Version)
			case u == secret:
				p.Add("secrets", "an OAuth URL of listener %s is a secret, but Kafka %s needs it unencrypted in -D%s; use a URL without credentials, and set it under config", l.Name, s.Version, AllowedURLsProperty)
			case !listableURL.MatchString(u) || strings.HasPrefix(u, "${"):
				p.Add("config", "the OAuth URL %q of listener %s cannot be listed in -D%s; use a literal URL without commas or spaces", u, l.Name, AllowedURLsProperty)
			}
		}
		for _, claim := range []string{"issuer", "audience"} {
			expected, optOut := "sasl.oauthbearer.expected."+claim, "sasl.oauthbearer.allow.unverified."+claim
			if s.version().Features.Has(OAuthClaims) && l.JWKSURL() != "" && l.Setting(expected) == "" && !strings.EqualFold(l.Setting(optOut), "true") {
				p.Add("config", "Kafka %s will not start unless OAuth listener %s has an expected %s; set %s to the %[3]s of your tokens (docs/adopt.md#oauth)", s.Version, l.Name, claim, l.Prefix()+expected)
			}
		}
	}
}
