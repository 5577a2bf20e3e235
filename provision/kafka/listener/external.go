package listener

import (
	"cmp"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"

	"weir/provision/remote/address"
)

// External is a listener that the brokers advertise at other addresses than their own, for clients that
// connect through NAT, a load balancer or other DNS names.
type External struct {
	Name string `json:"name"`
	// Port is the port that each broker binds to.
	Port int `json:"port"`
	// Advertised is each broker's HOST or HOST:PORT, with the placeholders {machine}, {id} and {N+id}. Machines
	// overrides it by machine name.
	Advertised string            `json:"advertised,omitempty"`
	Machines   map[string]string `json:"machines,omitempty"`
	// Bootstrap is an optional HOST or HOST:PORT that leads to any broker.
	Bootstrap string `json:"bootstrap,omitempty"`
	// Authentication lists the accepted methods in a secured cluster: mtls, or scram and oauth.
	Authentication []string `json:"authentication,omitempty"`
	// Protocol is the security protocol. In a secured cluster it follows from Authentication.
	Protocol string `json:"protocol,omitempty"`
	// Bind is a wildcard address, if this listener needs one and the others do not.
	Bind string `json:"bind,omitempty"`
}

// idPlaceholder matches {id} and {N+id}.
var idPlaceholder = regexp.MustCompile(`\{(?:(\d{1,5}) ?\+ ?)?id\}`)

// Resolve returns the advertised host and port of one broker.
func (x External) Resolve(machine string, id int32) (host string, port int, err error) {
	text := strings.ReplaceAll(cmp.Or(x.Machines[machine], x.Advertised), "{machine}", machine)
	text = idPlaceholder.ReplaceAllStringFunc(text, func(placeholder string) string {
		base, _ := strconv.Atoi(idPlaceholder.FindStringSubmatch(placeholder)[1]) // 0 for {id}
		return strconv.Itoa(base + int(id))
	})
	if strings.ContainsAny(text, "{}") {
		return "", 0, fmt.Errorf("unknown placeholder in %q: use {machine}, {id}, or a sum such as {19000+id}", text)
	}
	return SplitAddress(text, x.Port)
}

// SplitAddress parses HOST or HOST:PORT. The host is returned in lowercase.
func SplitAddress(text string, fallback int) (host string, port int, err error) {
	host, number, err := net.SplitHostPort(text)
	if err != nil {
		host, number = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]"), strconv.Itoa(fallback)
	} else if !address.ValidWithPort(text) {
		host = ""
	}
	if !address.Valid(host) || address.Wildcard(host) {
		return "", 0, fmt.Errorf("invalid address %q: expected HOST or HOST:PORT, with a DNS name or an IP address that clients can reach", text)
	}
	port, err = strconv.Atoi(number)
	return strings.ToLower(host), port, err
}
