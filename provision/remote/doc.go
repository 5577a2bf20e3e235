// Package remote is an SSH client for machines. It dials and verifies hosts, runs and cancels scripts, streams
// data to them, and forwards connections through them.
//
// Guarantees:
//   - Host keys are always verified, against pinned keys or a known_hosts file. Disabling verification logs a
//     warning on every connection.
//   - No call blocks forever. It returns when it completes, when its context ends, or when the machine has been
//     unresponsive for longer than the keepalive timeout (see WithKeepalive).
//   - All data buffered from a machine is limited in size.
//   - Errors and log lines never contain a password, a passphrase or a private key.
//
// All scripts and forwarded connections for a machine share one SSH connection, which Pool caches. The package
// does not interpret the scripts that it runs.
//
// This package is not part of weir's public API.
package remote
