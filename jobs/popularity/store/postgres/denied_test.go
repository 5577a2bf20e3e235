package postgres

import (
	"errors"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"weir/jobs/popularity/store"
)

// overrideURL returns address with its user, database or schema replaced. Empty arguments leave that part
// unchanged.
func overrideURL(t *testing.T, address, user, database, schema string) string {
	t.Helper()
	u, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	if user != "" {
		u.User = url.User(user)
	}
	if database != "" {
		u.Path = "/" + database
	}
	if schema != "" {
		query := u.Query()
		query.Set("search_path", schema)
		u.RawQuery = query.Encode()
	}
	return u.String()
}

// Configuration errors must be fatal rather than retried, and running the suggested statements must fix them.
func TestDeniedError_AdviceFixesConfiguration(t *testing.T) {
	address := server.URL(t)
	admin := func(t *testing.T, address, statements string) {
		t.Helper()
		c, err := pgx.Connect(t.Context(), address)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close(t.Context())
		for statement := range strings.SplitSeq(statements, ";") {
			if _, err := c.Exec(t.Context(), statement); err != nil {
				t.Fatalf("%s: %v", statement, err)
			}
		}
	}
	admin(t, address, `CREATE ROLE "poor role" LOGIN`)
	for _, c := range []struct{ name, user, database, schema string }{
		{"a missing database", "", "no such", "public"},
		{"a missing schema", "", "", "nowhere"},
		{"a role without USAGE on the schema", "poor role", "", ""},
		{"a role without CREATE on the schema", "poor role", "", "public"},
	} {
		t.Run(c.name, func(t *testing.T) {
			where := overrideURL(t, address, c.user, c.database, c.schema)
			s, err := Open(t.Context(), where, "a", false)
			var denied *DeniedError
			var lost *store.LostError
			if !errors.As(err, &denied) || errors.As(err, &lost) {
				t.Fatalf("got %v, %v, want a refusal", s, err)
			}
			_, statements, _ := strings.Cut(denied.Hint, ": ")
			admin(t, address, statements)
			join(t, where, "a")
		})
	}
	t.Run("tables owned by another role", func(t *testing.T) {
		address := server.URL(t)
		join(t, address, "a")
		poor := overrideURL(t, address, "poor role", "", "")
		_, err := Open(t.Context(), poor, "b", false)
		var denied *DeniedError
		if !errors.As(err, &denied) {
			t.Fatalf("got %v, want a refusal", err)
		}
		_, statements, _ := strings.Cut(denied.Hint, ": ")
		admin(t, address, statements)
		s := join(t, poor, "b")
		if _, _, err = s.Identity(t.Context()); !errors.As(err, &denied) {
			t.Fatalf("got %v, want a refusal", err)
		}
		_, statements, _ = strings.Cut(denied.Hint, ": ")
		admin(t, address, statements)
		if _, _, err := s.Identity(t.Context()); err != nil {
			t.Error(err)
		}
	})
	t.Run("an unknown user", func(t *testing.T) {
		var denied *DeniedError
		if _, err := Open(t.Context(), overrideURL(t, address, "nobody", "", ""), "a", false); !errors.As(err, &denied) || !strings.Contains(err.Error(), "--store") {
			t.Errorf("got %v, want a refusal that names --store", err)
		}
	})
}
