package certificate

import (
	"crypto/x509"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
)

// MatchHost returns an error unless Java would accept the certificate for the host (sun.security.util.HostnameChecker). Go's
// own rules are stricter, and would lock weir out of clusters that work: Java falls back to the common name if there is no DNS
// name among the SANs, and accepts wildcards in part of a label, as in kafka-*.example.org.
func MatchHost(c *x509.Certificate, host string) error {
	if _, err := netip.ParseAddr(strings.Trim(host, "[]")); err == nil {
		return c.VerifyHostname(host)
	}
	names := c.DNSNames
	if len(names) == 0 {
		names = []string{c.Subject.CommonName}
	}
	if slices.ContainsFunc(names, func(name string) bool { return matchName(name, host) }) {
		return nil
	}
	return fmt.Errorf("the certificate is valid for %s, not %s", strings.Join(names, ", "), host)
}

// MissingHosts returns the hosts that the pair's certificate is not valid for.
func (p Pair) MissingHosts(hosts []string) []string {
	leaf, err := Parse(p.Certificate)
	return slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return err == nil && leaf.VerifyHostname(host) == nil })
}

func matchName(pattern, host string) bool {
	if last := strings.LastIndexByte(pattern, '*'); last >= 0 && !strings.Contains(strings.TrimSuffix(pattern[last:], "."), ".") {
		return false // the last label cannot have a wildcard
	}
	expression := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSuffix(pattern, ".")), `\*`, `[^.]*`)
	matches, err := regexp.MatchString(`(?i)^`+expression+`$`, strings.TrimSuffix(host, "."))
	return err == nil && matches
}
