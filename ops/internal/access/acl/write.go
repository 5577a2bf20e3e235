package acl

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"weir/ops/internal/ui/table"
	"weir/provision/kafka/access"
)

// Write writes ACLs as a table.
func Write(w io.Writer, all []Binding, style table.Style) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "no ACLs found; only the cluster's brokers and ops have access")
		return err
	}
	t := table.Table{Style: style}
	t.Head("USER", "PERMISSION", "DECLARED")
	for _, r := range all {
		if r.Declared {
			t.Row(r.User, r.String(), "yes")
		} else {
			t.BadRow(r.User, r.String(), "no")
		}
	}
	_, err := t.WriteTo(w)
	return err
}

// WriteUsers writes users as a table.
func WriteUsers(w io.Writer, all []User, style table.Style) error {
	if len(all) == 0 {
		_, err := fmt.Fprintln(w, "no users found; declare one under users in your program, or in a stack file with `ops user add NAME`")
		return err
	}
	t := table.Table{Style: style}
	t.Head("USER", "AUTHENTICATION", "ACLS", "QUOTAS", "DECLARED")
	for _, u := range all {
		t.Row(u.Name, u.login(), strconv.Itoa(u.Rights), u.quotas(), map[bool]string{true: "yes", false: "no"}[u.Declared])
	}
	if _, err := t.WriteTo(w); err != nil {
		return err
	}
	for _, hint := range []struct {
		applies func(User) bool
		text    string
	}{
		{func(u User) bool { return len(u.Passwords) > 1 }, "an old password remains valid until you revoke it with `ops user password NAME --revoke-old`"},
		{
			func(u User) bool { return !u.Declared && !u.OfBrokers && !u.External },
			"undeclared users are not deleted automatically; to delete one, run `ops user delete NAME`",
		},
	} {
		if !slices.ContainsFunc(all, hint.applies) {
			continue
		}
		if _, err := fmt.Fprintln(w, "\n"+hint.text); err != nil {
			return err
		}
	}
	return nil
}

func (u User) quotas() string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(u.Quotas)) {
		all = append(all, access.QuotaText(name, u.Quotas[name]))
	}
	return cmp.Or(strings.Join(all, " "), "-")
}

func (u User) login() string {
	if len(u.RefusedBy) > 0 {
		return "password, rejected by " + strings.Join(u.RefusedBy, ", ") + "; run `ops repair` to fix it"
	}
	switch len(u.Passwords) {
	case 0:
		if u.externalAuth {
			return "no SCRAM password"
		}
		if _, oauth := access.ParseOAuthName(u.Name); oauth {
			return "token"
		}
		return "certificate"
	case 1:
		return "password"
	}
	return "passwords (old and new)"
}
