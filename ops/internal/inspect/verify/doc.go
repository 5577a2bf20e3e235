// Package verify holds the health checks of ops verify, and runs them. The comment of each check's function is the source of
// its description in docs/reference/verify.md.
package verify
