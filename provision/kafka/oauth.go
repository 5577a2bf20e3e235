package kafka

import (
	"cmp"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"weir/provision/jvm"
	"weir/provision/problem"
)

// AllowedURLsProperty is the system property that lists the URLs that OAuth settings may name.
const AllowedURLsProperty = "org.apache.kafka.sasl.oauthbearer.allowed.urls"

const (
	oauthMechanism = "OAUTHBEARER"
	oauthPackage   = "org.apache.kafka.common.security.oauthbearer."
	// securedPackage had the callback handlers until Kafka 3.3, and aliases for them until 3.9.
	securedPackage = oauthPackage + "secured."
	jwksURLKey     = "sasl.oauthbearer.jwks.endpoint.url"
	tokenURLKey    = "sasl.oauthbearer.token.endpoint.url"
)

// oauthListener is a listener that has OAUTHBEARER enabled, with the settings of its server.
type oauthListener struct {
	Listener
	settings map[string]string
}

func oauthListeners(settings map[string]string, listeners ...Listener) (all []oauthListener) {
	for _, l := range listeners {
		if l.sasl() && acceptsMechanism(settings, l, oauthMechanism) {
			all = append(all, oauthListener{l, settings})
		}
	}
	return all
}

func (s Spec) oauthListeners() []oauthListener {
	if !s.OwnListeners() {
		return nil
	}
	return append(oauthListeners(s.Declared(), s.Endpoints().Of(OnBrokers).Listeners()...), oauthListeners(s.withControllerConfig().Declared(), s.ControllerListener())...)
}

// get returns the most specific value of a setting.
func (l oauthListener) get(key string) string {
	return strings.TrimSpace(cmp.Or(l.settings[mechanismPrefix(l.Listener, oauthMechanism)+key], l.settings[listenerPrefix(l.Listener)+key], l.settings[key]))
}

// urlOf returns the URL in a setting if the callback handler that reads it is in use.
func (l oauthListener) urlOf(key, handlerKey, handler string) string {
	class := strings.TrimSpace(l.settings[mechanismPrefix(l.Listener, oauthMechanism)+handlerKey]) // Kafka requires both prefixes
	if class != oauthPackage+handler && class != securedPackage+handler {
		return ""
	}
	return l.get(key)
}

func (l oauthListener) jwksURL() string {
	if validator := l.get("sasl.oauthbearer.jwt.validator.class"); !slices.Contains([]string{"", oauthPackage + "DefaultJwtValidator", oauthPackage + "BrokerJwtValidator"}, validator) {
		return ""
	}
	return l.urlOf(jwksURLKey, "sasl.server.callback.handler.class", "OAuthBearerValidatorCallbackHandler")
}

// urls returns the URLs that a server opens when it starts the listener.
func (l oauthListener) urls() []string {
	all := []string{l.jwksURL(), l.urlOf(tokenURLKey, "sasl.login.callback.handler.class", "OAuthBearerLoginCallbackHandler")}
	return slices.DeleteFunc(all, func(u string) bool { return u == "" })
}

// OAuthFiles returns the local files that a server with these settings reads for its OAuth listeners.
func OAuthFiles(settings map[string]string) (files []string) {
	for _, l := range oauthListeners(settings, ReadListeners(settings)...) {
		for _, text := range l.urls() {
			if u, err := url.Parse(text); err == nil && u.Scheme == "file" {
				files = append(files, cmp.Or(u.Opaque, u.EscapedPath())) // Kafka does not decode the path
			}
		}
		options, _ := loginOptions(l.get(jaasKey)) // an invalid setting names no files
		if store := options["ssl.truststore.location"]; store != "" && len(l.urls()) > 0 {
			files = append(files, store)
		}
	}
	return files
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
		urls = append(urls, l.urls()...)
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
		handler, removed := strings.CutPrefix(strings.TrimSpace(value), securedPackage)
		parsed := strings.HasPrefix(key, "sasl.") || slices.ContainsFunc(s.customListeners(), func(l Listener) bool { return strings.HasPrefix(key, listenerPrefix(l)) })
		if removed && parsed && strings.HasSuffix(key, ".callback.handler.class") {
			settings[key] = oauthPackage + handler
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
		for _, u := range l.urls() {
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
			if s.version().Features.Has(OAuthClaims) && l.jwksURL() != "" && l.get(expected) == "" && !strings.EqualFold(l.get(optOut), "true") {
				p.Add("config", "Kafka %s will not start unless OAuth listener %s has an expected %s; set %s to the %[3]s of your tokens (docs/adopt.md#oauth)", s.Version, l.Name, claim, listenerPrefix(l.Listener)+expected)
			}
		}
	}
}
