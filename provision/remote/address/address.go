// Package address validates and formats machine addresses in the forms that Kafka and ZooKeeper accept in their
// configuration.
//
// This package is not part of weir's public API.
package address

import (
	"net"
	"net/netip"
	"regexp"
	"strconv"
)

// name matches a DNS name or an IPv4 address. It allows underscores, which are not valid in host names but do
// occur in real networks.
var name = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$`)

// FirstFreePort is the lowest unprivileged port.
const FirstFreePort = 1024

// Valid reports whether s is an IP address or a DNS name. It rejects ports, brackets and IPv6 zones; a zone is
// only meaningful on the local machine.
func Valid(s string) bool {
	if ip, err := netip.ParseAddr(s); err == nil {
		return ip.Zone() == ""
	}
	return name.MatchString(s)
}

// WithPort returns address:port, with IPv6 addresses in brackets, as used in listeners, bootstrap server lists
// and ZooKeeper connect strings.
func WithPort(address string, port int) string { return net.JoinHostPort(address, strconv.Itoa(port)) }

// ValidWithPort reports whether s is a valid address and port in the format that WithPort returns.
func ValidWithPort(s string) bool {
	host, port, err := net.SplitHostPort(s)
	if err != nil || !Valid(host) {
		return false
	}
	n, err := strconv.Atoi(port)
	return err == nil && n >= 1 && n <= 65535
}

// Wildcard reports whether host is 0.0.0.0 or ::, which a server can bind to but a client cannot connect to.
func Wildcard(host string) bool {
	ip := net.ParseIP(host)
	return ip != nil && ip.IsUnspecified()
}
