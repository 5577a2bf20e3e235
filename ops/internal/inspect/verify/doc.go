// Package verify holds the health checks of ops verify, and runs them. The comment of each check's function is the source of
// its description in docs/reference/verify.md.
//
// # Adding a check
//
//  1. Write its function in a file of its own. The comment continues with "passes if" after the function's name. Use
//     the checker's shared queries, and give each finding the expected state and a next step.
//  2. Add its row to checks.go, after the checks that can cause its failures. Its limit must be below [RunLimit].
//  3. Set inStatus in the row only if the check changes nothing, starts no JVM and provokes no failed authentication.
//     Otherwise, ops status and ops doctor skip it; add its name to TestSkippedInStatus.
//  4. Test each finding, and regenerate docs/reference.
//
// The row of an optional component's check is the Check in its descriptor, under ops/internal/components.
package verify
