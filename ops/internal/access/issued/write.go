package issued

import (
	"fmt"
	"io"
	"slices"
	"time"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/access"
)

// Write writes certificates as a table, followed by the next steps.
func Write(w io.Writer, all []Certificate, style table.Style) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "no client certificates found; `ops user credentials USER` issues one to a user with authentication: mtls")
		return err
	}
	t := table.Table{Style: style}
	t.Head("USER", "SERIAL", "EXPIRES", "ISSUED BY", "STATUS")
	for _, c := range all {
		row := t.Row
		if c.needsRenewal() {
			row = t.BadRow
		}
		row(c.User, c.Serial, c.NotAfter.UTC().Format(time.DateOnly), c.IssuedBy, c.Describe())
	}
	if _, err := t.WriteTo(w); err != nil || !slices.ContainsFunc(all, Certificate.needsRenewal) {
		return err
	}
	_, err := fmt.Fprintln(w, "\nto renew a certificate, run `ops user credentials USER`")
	return err
}

func (c Certificate) needsRenewal() bool { return c.Current() && c.Status != Valid }

// Describe returns the status in words.
func (c Certificate) Describe() string {
	switch {
	case c.Authentication == "":
		return "valid, but the user is not declared"
	case c.Authentication != access.MTLS:
		return "valid, although the user is declared for " + c.Authentication
	case c.ReplacedBy != "" && c.Status == OldCA:
		return "replaced; valid until the old CA is dropped"
	case c.ReplacedBy != "":
		return "replaced; valid until it expires"
	}
	return map[string]string{
		Valid: "valid", Due: "due for renewal", OldCA: "valid until the old CA is dropped", Expired: "expired", Untrusted: "rejected, because its CA was dropped",
	}[c.Status]
}
