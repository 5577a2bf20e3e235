package servedcert

import (
	"crypto/x509"
	_ "embed"
	"encoding/base64"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"weir/provision/kafka/security/raftcert"
	"weir/provision/remote"
	"weir/provision/remote/reply"
)

const (
	// RenewalUnit is the service that has the nodes reload the user's own key stores.
	RenewalUnit = "weir-kafka-certificates.service"
	// CopyDir holds that service's copies of the stores, under their original paths.
	CopyDir = "/run/weir-kafka"
)

//go:embed listeners.sh
var functions string

// Script returns a read-only shell command, for root, that prints a line for each TLS listener of the running nodes.
// Unless allStores is set, it reads only the key stores that were replaced after their node started.
func Script(nodes []raftcert.Node, allStores bool) string {
	text := fmt.Sprintf("(\n%sall_stores=%t renewal_unit=%s\n%s", raftcert.Prelude(false), allStores, RenewalUnit, functions)
	for _, n := range nodes {
		text += "listeners " + remote.QuoteAll(n.Unit, n.Config) + " 2>/dev/null\n"
	}
	return text + ")"
}

// Parse reads the output of [Script].
func Parse(lines []string) (all []Listener, err error) {
	for _, line := range lines {
		f := reply.Fields(line)
		if len(f) != 10 {
			return nil, fmt.Errorf("invalid description of a listener: %q", reply.Clip(line))
		}
		waited, waitedErr := strconv.ParseInt(f[8], 10, 32)
		now, nowErr := strconv.ParseInt(f[9], 10, 40)
		if waitedErr != nil || nowErr != nil {
			return nil, fmt.Errorf("invalid times for listener %q", reply.Clip(f[1]))
		}
		l := Listener{
			Unit: f[0], Name: remote.Plain(strings.ToUpper(f[1])), Now: time.Unix(now, 0), port: f[2][strings.LastIndexByte(f[2], ':')+1:],
			Store: Store{
				Path: remote.Plain(strings.TrimPrefix(f[4], CopyDir)), Certificates: decode(f[5]),
				Own: f[6] == "1", Replaced: f[7] == "1", waited: time.Duration(waited) * time.Second,
			},
		}
		l.host, _, _ = net.SplitHostPort(remote.Plain(f[3])) // a controller may advertise nothing
		all = append(all, l)
	}
	return all, nil
}

// decode returns the valid certificates in a comma-separated list of base64 DER.
func decode(list string) (all []*x509.Certificate) {
	for text := range strings.SplitSeq(list, ",") {
		der, _ := base64.StdEncoding.DecodeString(text) // invalid input fails to parse below
		if c, err := x509.ParseCertificate(der); err == nil {
			all = append(all, c)
		}
	}
	return all
}
