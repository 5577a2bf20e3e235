package connect

import (
	"time"

	"weir/provision/certificate"
)

// Certify returns the CA of the REST API and each worker's certificate, by machine. It creates a CA if previousCA is
// nil, and keeps the previous certificates that are still valid.
func Certify(s Spec, previousCA *certificate.Pair, previous map[string]certificate.Pair, now time.Time) (ca certificate.Pair, issued map[string]certificate.Pair, err error) {
	if previousCA != nil {
		ca = *previousCA
	} else if ca, err = certificate.NewCA("Connect in "+s.Cluster, now); err != nil {
		return ca, nil, err
	}
	issued = map[string]certificate.Pair{}
	for _, w := range s.Workers {
		pair := previous[w.Machine]
		if !pair.Serves(ca.Certificate, w.Address, now) {
			if pair, err = ca.Issue(w.Address, now); err != nil {
				return ca, nil, err
			}
		}
		issued[w.Machine] = pair
	}
	return ca, issued, nil
}
