package postgres

import (
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// DeniedError means that the database rejected a request because of its configuration. Retrying does not help;
// an operator has to fix it.
type DeniedError struct {
	What string
	Err  error
	Hint string
}

func (e *DeniedError) Error() string {
	return fmt.Sprintf("PostgreSQL: %s: %v; %s", e.What, e.Err, e.Hint)
}

func (e *DeniedError) Unwrap() error { return e.Err }

// SQLSTATE codes that are not retried (PostgreSQL documentation, appendix A).
const (
	codeInsufficientPrivilege = "42501"
	codeInvalidCatalogName    = "3D000"
	codeInvalidSchemaName     = "3F000"
	classInvalidAuthorization = "28" // class prefix: invalid authorization specification
)

// location holds the database, schema and role of a state as quoted SQL identifiers.
type location struct{ database, schema, role string }

// locationOf extracts the location from the connection settings. Tables are created in the first schema of the
// search path.
func locationOf(config *pgxpool.Config) location {
	c := config.ConnConfig
	first, _, _ := strings.Cut(c.RuntimeParams["search_path"], ",")
	schema := strings.Trim(strings.TrimSpace(first), `"`)
	if schema == "" || schema == "$user" {
		schema = "public"
	}
	quote := func(name string) string { return pgx.Identifier{name}.Sanitize() }
	return location{quote(c.Database), quote(schema), quote(c.User)}
}

// denied returns a *DeniedError with advice for err, or nil if err may be transient.
func (s *Store) denied(what string, err error) error {
	var pgErr *pgconn.PgError
	if !errors.As(err, &pgErr) {
		return nil
	}
	p, advice := s.location, ""
	switch code := pgErr.Code; {
	case code == codeInvalidCatalogName:
		advice = fmt.Sprintf("as an administrator, run: CREATE DATABASE %s OWNER %s", p.database, p.role)
	case code == codeInvalidSchemaName: // also reported if the role lacks USAGE on the schema
		advice = fmt.Sprintf("as an administrator of database %s, run: CREATE SCHEMA IF NOT EXISTS %s; GRANT USAGE, CREATE ON SCHEMA %s TO %s",
			p.database, p.schema, p.schema, p.role)
	case code == codeInsufficientPrivilege && s.tablesExist:
		advice = fmt.Sprintf("as the owner of the tables, run: GRANT ALL ON %s TO %s", tables(p.schema), p.role)
	case code == codeInsufficientPrivilege:
		advice = fmt.Sprintf("as an administrator of database %s, run: GRANT CONNECT ON DATABASE %s TO %s; GRANT USAGE, CREATE ON SCHEMA %s TO %s",
			p.database, p.database, p.role, p.schema, p.role)
	case strings.HasPrefix(code, classInvalidAuthorization):
		advice = "check the username and password in --store, or the password in the secret job.NAME, and the server's pg_hba.conf"
	default:
		return nil
	}
	return &DeniedError{what, pgErr, advice}
}

// tables returns a comma-separated list of the state's schema-qualified table names.
func tables(schema string) string {
	names := []string{"weir_state", "weir_member", "weir_partition", "weir_page", "weir_bucket", "weir_letter"}
	return schema + "." + strings.Join(names, ", "+schema+".")
}
